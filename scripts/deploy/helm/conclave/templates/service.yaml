apiVersion: v1
kind: Service
metadata:
  name: {{ include "conclave.name" . }}
  {{- include "conclave.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector:
    {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
    {{- if .Values.ldap.enabled }}
    - name: ldap
      port: 389
      targetPort: ldap
    - name: ldaps
      port: 636
      targetPort: ldaps
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "conclave.name" . }}-peers
  {{- include "conclave.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "conclave.selector" . | nindent 4 }}
  ports:
    - name: peers
      port: 9080
      targetPort: peers
