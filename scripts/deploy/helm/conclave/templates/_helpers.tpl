{{/*
At most 52 characters: Kubernetes appends 11 to a StatefulSet's name for a label of its pods. Unlike the name of a release,
that of a Service has no dots and begins with a letter.
*/}}
{{- define "conclave.name" -}}
{{- $name := ternary .Release.Name (printf "%s-conclave" .Release.Name) (contains "conclave" .Release.Name) -}}
{{- if regexMatch "^[0-9]" $name }}{{ $name = printf "conclave-%s" .Release.Name }}{{ end -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 52 | trimAll "-" -}}
{{- end }}

{{/* No version here: selectors and volume claim templates are immutable, so every upgrade would fail. */}}
{{- define "conclave.selector" -}}
app.kubernetes.io/name: conclave
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "conclave.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "conclave.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "conclave.url" -}}
{{- .Values.url | trim | trimSuffix "/" | lower -}}
{{- end }}

{{- define "conclave.host" -}}
{{- regexReplaceAll "^https?://|:[0-9]+$" (include "conclave.url" .) "" -}}
{{- end }}

{{/* A value as an environment variable. Helm would print 268435456 as 2.68435456e+08, and Kubernetes expands $(NAME). */}}
{{- define "conclave.value" -}}
{{- $text := toJson . -}}
{{- if kindIs "string" . }}{{ $text = . }}{{ else if kindIs "slice" . }}{{ $text = join "," . }}{{ end -}}
{{- /* YAML reads a bare `off` as false, which is no rate limit or log level. */ -}}
{{- if kindIs "bool" . }}{{ $text = ternary "on" "off" . }}{{ end -}}
{{- $text | replace "$" "$$" | quote -}}
{{- end }}

{{/*
A configuration file for each pod. A node does not start without its file, so there are as many as the schema allows replicas:
`kubectl scale` renders nothing.
*/}}
{{- define "conclave.podFiles" -}}
{{- $files := dict -}}
{{- range $ordinal := until 9 -}}
  {{- $pod := dict -}}
  {{- if lt $ordinal (len $.Values.pods) }}{{ $pod = index $.Values.pods $ordinal | default dict }}{{ end -}}
  {{- $text := "" -}}
  {{- /* A JSON string is also a TOML string. */ -}}
  {{- if $pod.zone }}{{ $text = printf "zone = %s\n" (toJson $pod.zone) }}{{ end -}}
  {{- if hasKey $pod "leaderPriority" }}{{ $text = printf "%sleader_priority = %d\n" $text (int $pod.leaderPriority) }}{{ end -}}
  {{- $_ := set $files (printf "%s-%d.toml" (include "conclave.name" $) $ordinal) $text -}}
{{- end -}}
{{- toYaml $files -}}
{{- end }}

{{/* The variables that the chart sets. */}}
{{- define "conclave.env" -}}
{{- $name := include "conclave.name" . -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: CONCLAVE_DISCOVER
  value: {{ $name }}-peers.$(POD_NAMESPACE).svc:9080
- name: CONCLAVE_BOOTSTRAP_EXPECT
  value: {{ quote .Values.replicas }}
- name: CONCLAVE_ADVERTISE_ADDRESS
  value: $(POD_NAME).{{ $name }}-peers.$(POD_NAMESPACE).svc:9080
- name: CONCLAVE_AUTHORITY_FILE
  value: /run/secrets/conclave/authority.pem
- name: CONCLAVE_KEY_FILE
  value: /run/secrets/conclave/conclave.kek
- name: CONCLAVE_PUBLIC_URL
  value: {{ include "conclave.url" . | quote }}
{{- if .Values.bootstrap.enabled }}
- name: CONCLAVE_BOOTSTRAP_ORGANIZATION
  value: {{ include "conclave.value" .Values.bootstrap.organization }}
{{- range list "username" "password" "email" }}
- name: CONCLAVE_BOOTSTRAP_ADMIN_{{ upper . }}
  valueFrom:
    secretKeyRef:
      name: {{ quote $.Values.bootstrap.existingSecret }}
      key: {{ . }}
      optional: {{ eq . "email" }}
{{- end }}
{{- end }}
{{- if .Values.ldap.enabled }}
- name: CONCLAVE_LDAP_LISTEN
  value: 0.0.0.0:1389
- name: CONCLAVE_LDAPS_LISTEN
  value: 0.0.0.0:1636
- name: CONCLAVE_LDAP_TLS_CERTIFICATE
  value: /run/secrets/ldap-tls/tls.crt
- name: CONCLAVE_LDAP_TLS_KEY
  value: /run/secrets/ldap-tls/tls.key
{{- end }}
{{- /* After `helm upgrade --reuse-values` from an earlier chart, these values are missing. */}}
{{- $backup := .Values.backup | default dict }}
{{- $identity := $backup.webIdentity | default dict }}
{{- range $variable, $value := dict "TARGET" $backup.target "S3_ENDPOINT" $backup.endpoint "S3_REGION" $backup.region "S3_ROLE_ARN" $identity.roleArn "S3_STS_ENDPOINT" $identity.stsEndpoint }}
{{- if $value }}
- name: CONCLAVE_BACKUP_{{ $variable }}
  value: {{ include "conclave.value" $value }}
{{- end }}
{{- end }}
{{- if $backup.existingSecret }}
{{- range list "ACCESS_KEY_ID" "SECRET_ACCESS_KEY" }}
- name: CONCLAVE_BACKUP_S3_{{ . }}
  valueFrom:
    secretKeyRef:
      name: {{ quote $backup.existingSecret }}
      key: AWS_{{ . }}
{{- end }}
{{- end }}
{{- if $identity.enabled }}
- name: CONCLAVE_BACKUP_S3_WEB_IDENTITY_TOKEN_FILE
  value: /run/secrets/backup-identity/token
{{- end }}
{{- with .Values.zoneLabel }}
- name: CONCLAVE_ZONE
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['{{ . }}']
{{- end }}
{{- if .Values.pods }}
- name: CONCLAVE_CONFIG
  value: /run/pod-settings/$(POD_NAME).toml
{{- end }}
{{- range $setting, $value := .Values.settings }}
{{- if not (kindIs "invalid" $value) }}
- name: CONCLAVE_{{ upper $setting }}
  value: {{ include "conclave.value" $value }}
{{- end }}
{{- end }}
{{- if .Values.caBundle.configMap }}
- name: SSL_CERT_FILE
  value: /run/ca-bundle/ca-certificates.crt
{{- end }}
{{- end }}

{{/* What the node and its restore share, so that both have the same settings and files. */}}
{{- define "conclave.container" -}}
{{- with .Values.image }}
{{- /* A commit hash can be all digits, and Helm would print 1234567 as 1.234567e+06. */}}
{{- $tag := ternary (toJson .tag) .tag (has (kindOf .tag) (list "int64" "float64")) }}
image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ $tag | default $.Chart.AppVersion }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
env:
  {{- include "conclave.env" . | nindent 2 }}
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
resources:
  {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - name: data
    mountPath: /var/lib/conclave
  - name: secrets
    mountPath: /run/secrets/conclave
    readOnly: true
  {{- if .Values.ldap.enabled }}
  - name: ldap-tls
    mountPath: /run/secrets/ldap-tls
    readOnly: true
  {{- end }}
  {{- if .Values.caBundle.configMap }}
  - name: ca-bundle
    mountPath: /run/ca-bundle
    readOnly: true
  {{- end }}
  {{- if .Values.pods }}
  - name: pod-settings
    mountPath: /run/pod-settings
    readOnly: true
  {{- end }}
  {{- if ((.Values.backup).webIdentity).enabled }}
  - name: backup-identity
    mountPath: /run/secrets/backup-identity
    readOnly: true
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* All pods have the same command. Only the first one restores, and the others wait until they have joined it. */}}
{{- define "conclave.restoreArgs" -}}
{{- $name := include "conclave.name" . -}}
- backup
- restore
- $(CONCLAVE_BACKUP_TARGET)
- --on={{ $name }}-0.{{ $name }}-peers.$(POD_NAMESPACE).svc:9080
{{- range $flag, $value := dict "once" .Values.restore.name "history" .Values.restore.history "to" .Values.restore.to }}
{{- if not (has (toJson $value) (list "null" `""`)) }}
- --{{ $flag }}
- {{ include "conclave.value" $value }}
{{- end }}
{{- end }}
{{- range $flag, $isSet := dict "keep-api-keys" .Values.restore.keepApiKeys "keep-disabled" .Values.restore.keepDisabled "accept-loss" .Values.restore.acceptLoss }}
{{- if $isSet }}
- --{{ $flag }}
{{- end }}
{{- end }}
{{- end }}
