# Restores CONCLAVE_BACKUP_TARGET once, after all volumes were lost. docs/operate/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: conclave
      spec:
        template:
          spec:
            initContainers:
              - name: restore
                image: conclave
                args:
                  - backup
                  - restore
                  - $(CONCLAVE_BACKUP_TARGET)
                  - --on=conclave-0.conclave-peers.$(POD_NAMESPACE).svc:9080
                  # Each name restores once. Further flags, such as --keep-api-keys, follow it.
                  - --once
                  - restore-1
# The restore has the settings and files of the node.
replacements:
  - source: {kind: StatefulSet, fieldPath: spec.template.spec.containers.0.env}
    targets:
      - select: {kind: StatefulSet}
        fieldPaths: [spec.template.spec.initContainers.0.env]
        options: {create: true}
  - source: {kind: StatefulSet, fieldPath: spec.template.spec.containers.0.volumeMounts}
    targets:
      - select: {kind: StatefulSet}
        fieldPaths: [spec.template.spec.initContainers.0.volumeMounts]
        options: {create: true}
  - source: {kind: StatefulSet, fieldPath: spec.template.spec.containers.0.securityContext}
    targets:
      - select: {kind: StatefulSet}
        fieldPaths: [spec.template.spec.initContainers.0.securityContext]
        options: {create: true}
  - source: {kind: StatefulSet, fieldPath: spec.template.spec.containers.0.resources}
    targets:
      - select: {kind: StatefulSet}
        fieldPaths: [spec.template.spec.initContainers.0.resources]
        options: {create: true}
