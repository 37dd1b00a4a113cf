{{- if .Values.pods }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "conclave.name" . }}-pods
  {{- include "conclave.metadata" . | nindent 2 }}
data:
  {{- include "conclave.podFiles" . | nindent 2 }}
{{- end }}
