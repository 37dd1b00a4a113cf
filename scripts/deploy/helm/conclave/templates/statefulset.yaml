{{- /* scripts/deploy/kubernetes explains the fixed fields. tests/packages/test_chart.py keeps both the same. */ -}}
{{- $name := include "conclave.name" . }}
{{- $selector := include "conclave.selector" . | fromYaml }}
{{- $annotations := .Values.podAnnotations | default dict }}
{{- if .Values.pods }}
  {{- /* A node reads these settings only at its start, and a changed ConfigMap restarts no pod. */}}
  {{- $annotations = merge (dict "checksum/pod-settings" (include "conclave.podFiles" . | sha256sum)) $annotations }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "conclave.name" . }}
  {{- include "conclave.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (dict) $selector (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .Values.topologySpreadConstraints }}
        {{- merge (dict "labelSelector" (dict "matchLabels" (deepCopy $selector))) . | list | toYaml | nindent 8 }}
        {{- end }}
      {{- if (.Values.restore).name }}
      initContainers:
        - name: restore
          args:
            {{- include "conclave.restoreArgs" . | nindent 12 }}
          {{- include "conclave.container" . | trim | nindent 10 }}
      {{- end }}
      containers:
        - name: conclave
          args: [start]
          {{- include "conclave.container" . | trim | nindent 10 }}
          ports:
            - name: http
              containerPort: 8080
            - name: peers
              containerPort: 9080
            {{- if .Values.ldap.enabled }}
            - name: ldap
              containerPort: 1389
            - name: ldaps
              containerPort: 1636
            {{- end }}
          startupProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 5
            timeoutSeconds: 6
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
      volumes:
        - name: secrets
          secret:
            secretName: {{ quote .Values.existingSecret }}
            # 0440 in decimal, because YAML parsers disagree about a leading zero.
            defaultMode: 288
        {{- if .Values.ldap.enabled }}
        - name: ldap-tls
          secret:
            secretName: {{ quote .Values.ldap.tlsSecret }}
            defaultMode: 288
        {{- end }}
        {{- if .Values.caBundle.configMap }}
        - name: ca-bundle
          configMap:
            name: {{ quote .Values.caBundle.configMap }}
            items:
              - key: {{ quote .Values.caBundle.key }}
                path: ca-certificates.crt
        {{- end }}
        {{- if .Values.pods }}
        - name: pod-settings
          configMap:
            name: {{ $name }}-pods
        {{- end }}
        {{- if ((.Values.backup).webIdentity).enabled }}
        - name: backup-identity
          projected:
            sources:
              - serviceAccountToken:
                  {{- /* Without an audience, the token would be valid for the Kubernetes API. */}}
                  audience: {{ .Values.backup.webIdentity.audience | default "sts.amazonaws.com" | quote }}
                  expirationSeconds: 3600
                  path: token
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- toYaml $selector | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.storage.size }}
