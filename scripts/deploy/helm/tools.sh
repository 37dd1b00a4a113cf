# shellcheck shell=bash disable=SC2154
# Puts Helm on PATH. Sourced after scripts/lib.sh.

# Helm and kubectl must never reach the user's own cluster. They know only the API server of tests/packages/run.sh.
use_helm() {
  use_conda helm kubernetes-helm=4.2.0
  unset "${!HELM_@}" "${!KUBERNETES_@}"
  export KUBECONFIG=$work/kubeconfig TEST_KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kube
  export HELM_CACHE_HOME=$work/helm HELM_CONFIG_HOME=$work/helm HELM_DATA_HOME=$work/helm
  install -m 600 /dev/stdin "$KUBECONFIG" << END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test, namespace: identity}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:${PORT:-18980}"}}]
users: [{name: test, user: {}}]
END
}
