{{- /* Renders nothing. Reports all mistakes that the schema cannot explain, at once. */ -}}
{{- $errors := list }}
{{- if not .Values.image.repository }}
  {{- $errors = append $errors "image.repository is required: push the image to your registry" }}
{{- end }}
{{- if not (regexMatch `^(https://[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*|http://localhost)(:[0-9]+)?$` (include "conclave.url" .)) }}
  {{- $errors = append $errors "url must be an https URL without a path, such as https://id.example.com" }}
{{- end }}
{{- if not .Values.existingSecret }}
  {{- $errors = append $errors "existingSecret is required: a Secret with the files of `conclave init-secrets`" }}
{{- end }}
{{- if and .Values.bootstrap.enabled (not .Values.bootstrap.organization) }}
  {{- $errors = append $errors "bootstrap.organization is required: the name of your organization" }}
{{- end }}
{{- if and .Values.bootstrap.enabled (not .Values.bootstrap.existingSecret) }}
  {{- $errors = append $errors "bootstrap.existingSecret is required: a Secret with the first administrator's username and password" }}
{{- end }}
{{- if and .Values.ldap.enabled (not .Values.ldap.tlsSecret) }}
  {{- $errors = append $errors "ldap.tlsSecret is required: a bind requires TLS" }}
{{- end }}

{{- $backup := .Values.backup | default dict }}
{{- $identity := $backup.webIdentity | default dict }}
{{- $target := $backup.target | default "" | trim | lower }}
{{- if and $backup.existingSecret $identity.enabled }}
  {{- $errors = append $errors "backup.existingSecret conflicts with backup.webIdentity: use one of them" }}
{{- end }}
{{- if regexMatch "^(s3|https?)://" $target }}
  {{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.egress) }}
    {{- $errors = append $errors "networkPolicy.egress must allow the endpoint of backup.target, or no backup is stored" }}
  {{- end }}
{{- else if and $target (not (and (hasPrefix "/" $target) .Values.extraVolumeMounts)) }}
  {{- $errors = append $errors "backup.target must be s3://BUCKET/PREFIX, or the path of a shared volume in extraVolumeMounts" }}
{{- end }}

{{- range $name, $_ := .Values.settings }}
  {{- if has $name (list "jwt_secret" "encryption_key" "backup_s3_secret_access_key") }}
    {{- $errors = append $errors (printf "settings.%s is a secret: use extraEnv with a secretKeyRef" $name) }}
  {{- else if hasPrefix "tls_" $name }}
    {{- $errors = append $errors (printf "settings.%s is not supported: terminate TLS at the Ingress" $name) }}
  {{- else if regexMatch `^(bootstrap_.*|discover.*|peer_.*|data|data_dir|join|http_listen|ldaps?_.*|advertise_address|public_url|authority_file|key_file)$` $name }}
    {{- $errors = append $errors (printf "settings.%s is managed by the chart: see its other values" $name) }}
  {{- end }}
{{- end }}

{{- $variables := dict }}
{{- range include "conclave.env" . | fromYamlArray }}
  {{- if hasKey $variables .name }}
    {{- $errors = append $errors (printf "settings.%s conflicts with zoneLabel, pods or another value that sets %s: remove one of them" (trimPrefix "CONCLAVE_" .name | lower) .name) }}
  {{- end }}
  {{- $_ := set $variables .name "the chart sets it from its values, such as url or settings" }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if hasKey $variables .name }}
    {{- $errors = append $errors (printf "extraEnv repeats %s: %s" .name (get $variables .name)) }}
  {{- end }}
  {{- $_ := set $variables .name "remove one of its entries" }}
{{- end }}

{{- $restore := .Values.restore | default dict }}
{{- if and $restore.name (not (hasKey $variables "CONCLAVE_BACKUP_TARGET")) }}
  {{- $errors = append $errors "restore.name requires backup.target, from which it restores" }}
{{- end }}
{{- if and (not $restore.name) (compact (values $restore)) }}
  {{- $errors = append $errors "restore.name is required for the other values in restore: without it, empty pods form an empty cluster" }}
{{- end }}

{{- /* A variable takes precedence over the configuration file, even if it is empty. */ -}}
{{- range $ordinal, $pod := .Values.pods }}
  {{- if and (get ($pod | default dict) "zone") (hasKey $variables "CONCLAVE_ZONE") }}
    {{- $errors = append $errors (printf "pods[%d].zone has no effect: remove it, or the zone in zoneLabel, settings or extraEnv" $ordinal) }}
  {{- end }}
  {{- if and (hasKey ($pod | default dict) "leaderPriority") (hasKey $variables "CONCLAVE_LEADER_PRIORITY") }}
    {{- $errors = append $errors (printf "pods[%d].leaderPriority has no effect: remove it, or the priority in settings or extraEnv" $ordinal) }}
  {{- end }}
{{- end }}

{{- if .Values.ingress.enabled }}
  {{- if regexMatch `^[0-9.]+$` (include "conclave.host" .) }}
    {{- $errors = append $errors "an Ingress requires a DNS name in url, not an IP address: use one, or disable ingress" }}
  {{- end }}
  {{- if not .Values.settings.trusted_proxies }}
    {{- $errors = append $errors "settings.trusted_proxies must list the ingress controller's network, or all users share one rate limit" }}
  {{- end }}
  {{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.from) }}
    {{- $errors = append $errors "networkPolicy.from must select the ingress controller, or its requests are dropped" }}
  {{- end }}
{{- end }}

{{- if and (ne .Values.service.type "ClusterIP") .Values.networkPolicy.enabled (not .Values.networkPolicy.from) }}
  {{- $errors = append $errors (printf "networkPolicy.from must have an ipBlock for the clients of a %s Service, or their requests are dropped" .Values.service.type) }}
{{- end }}

{{- /* `lookup` finds nothing under `helm template`, so it only validates, and nothing rendered depends on it. */ -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) }}
  {{- $replicas := int $.Values.replicas }}
  {{- if and (lt $replicas (int .spec.replicas)) (ne $replicas (int $.Values.confirmScaleDownTo)) }}
    {{- $errors = append $errors (printf "fewer replicas can lose the quorum: run `conclave node remove` for the last pods' nodes, then set confirmScaleDownTo=%d" $replicas) }}
  {{- end }}
{{- end }}

{{- if $errors }}
  {{- fail (printf "\n- %s" (join "\n- " $errors)) }}
{{- end }}
