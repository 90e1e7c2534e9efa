#!/usr/bin/env bash
# A lab in containers of this machine's Docker: a second daemon, and a kind cluster. See docs/internals/container-tests.md.
set -euo pipefail
fail() { echo "error: $*" >&2; exit 2; }
usage() { fail "usage: $0 LAB docker | kubernetes | down | on MACHINE COMMAND..."; }
(($# >= 2)) || usage
LAB=$(realpath -m "$1")
unset DOCKER_HOST
export DOCKER_CONTEXT=default KUBECONFIG=$LAB/kubeconfig

# Whatever the argument is, the result names a container of this lab.
container() { local machine=${1#"$NAME-"}; echo "$NAME-${machine/#kubernetes/control-plane}"; }

cmd_on() { docker exec --interactive "$(container "$1")" "${@:2}"; }
cmd_pid() { docker inspect --format '{{.State.Pid}}' "$(container "$1")" | grep -vx 0; }
cmd_power-off() { docker kill "$(container "$1")"; }
cmd_power-on() { docker start "$(container "$1")"; }

cmd_docker() {
  ln -sf "$(realpath "$0")" "$LAB/control"
  cmd_pid docker &> /dev/null || docker run --detach --privileged --name "$NAME-docker" --volume "$LAB:/lab" docker:28-dind \
    dockerd --host unix:///var/run/docker.sock --label "holdfast-test=$ID"
  cmd_on docker timeout 120 sh -c 'until docker info > /dev/null 2>&1; do sleep 1; done' < /dev/null
}

# host ROLE LABEL
host() { echo "  - { role: $1, labels: { holdfast-test: '$ID', $2 }, extraMounts: [{ hostPath: '$LAB', containerPath: /lab }] }"; }

cmd_kubernetes() {
  cmd_docker
  ! cmd_pid kubernetes &> /dev/null || return 0
  kind create cluster --name "$NAME" --image kindest/node:v1.34.0 --wait 5m --config - << END
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
featureGates: { KubeletCrashLoopBackOffMax: true }
kubeadmConfigPatches:
  - |
    kind: KubeletConfiguration
    crashLoopBackOff: { maxContainerRestartPeriod: 15s }
nodes:
$(host control-plane 'app: web'; for _ in 1 2 3 4 5; do host worker 'disk: local'; done)
END
  # The test runs in the network of the control plane.
  sed -i 's|server: .*|server: https://127.0.0.1:6443|' "$KUBECONFIG"
  local kubectl=(cmd_on kubernetes kubectl --kubeconfig /lab/kubeconfig)
  "${kubectl[@]}" delete storageclass standard
  "${kubectl[@]}" --namespace kube-system patch deployment coredns --patch '{"spec":{"template":{"spec":{"nodeSelector":{"app":"web"}}}}}'
  "${kubectl[@]}" --namespace kube-system rollout status deployment/coredns --timeout 3m
  "${kubectl[@]}" wait --for=condition=ready nodes --all --timeout 3m
}

cmd_down() {
  [ ! -e "$KUBECONFIG" ] || kind delete cluster --name "$NAME"
  docker rm --force --volumes "$NAME-docker"
}

declare -F "cmd_$2" > /dev/null || usage
if [ ! -e "$LAB/id" ]; then
  [ -z "$(ls -A "$LAB" 2> /dev/null)" ] || fail "$LAB is neither empty nor a lab; name a new directory"
  install -d -m 700 "$LAB"
  openssl rand -hex 8 > "$LAB/id"
fi
ID=$(< "$LAB/id")
NAME=holdfast-$ID
"cmd_$2" "${@:3}"
