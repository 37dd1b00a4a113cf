apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "conclave.name" . }}
  {{- include "conclave.metadata" . | nindent 2 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
