"""A real kube-apiserver with its etcd. It has no kubelet, so it stores pods but runs none."""

import os
import secrets
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path
from shlex import split

WORK, PORT = Path(os.environ["WORK"]), int(os.environ["PORT"])
URL = f"https://127.0.0.1:{PORT + 3}"
CERTIFICATE, KUBECONFIG = WORK / "kube.crt", WORK / "kubeconfig"
PATIENCE_S = 120


def kubectl(line: str, stdin: str = "") -> str:
    command = ["kubectl", f"--kubeconfig={KUBECONFIG}", f"--cache-dir={WORK}/kube-cache", *split(line)]
    done = subprocess.run(command, input=stdin, text=True, capture_output=True, timeout=PATIENCE_S, check=False)
    if done.returncode:
        raise RuntimeError(done.stderr)
    return done.stdout


def start_process(running: ExitStack, line: str) -> None:
    command = split(line)
    log = running.enter_context((WORK / f"{command[0]}.log").open("w"))
    process = running.enter_context(subprocess.Popen(command, cwd=WORK, stdin=subprocess.DEVNULL, stdout=log, stderr=log))
    running.callback(process.kill)


def start(running: ExitStack, options: str = "") -> None:
    """Returns once the server is ready. It ends with `running`."""
    token = secrets.token_hex()
    (WORK / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
    kubectl(f"config set-cluster test --server {URL} --certificate-authority {CERTIFICATE}")
    kubectl(f"config set-credentials admin --token {token}")
    kubectl("config set-context test --cluster test --user admin")
    kubectl("config use-context test")

    etcd, peer = (f"http://127.0.0.1:{PORT + offset}" for offset in (4, 9))
    start_process(
        running,
        f"etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}"
        f" --initial-advertise-peer-urls {peer} --initial-cluster default={peer}",
    )
    start_process(
        running,
        f"kube-apiserver {options} --authorization-mode RBAC --token-auth-file tokens.csv --etcd-servers {etcd}"
        f" --bind-address 127.0.0.1 --secure-port {PORT + 3} --advertise-address 127.0.0.1 --endpoint-reconciler-type none"
        " --service-cluster-ip-range 10.96.0.0/24 --tls-cert-file kube.crt --tls-private-key-file kube.key"
        f" --service-account-issuer {URL} --service-account-key-file kube.key --service-account-signing-key-file kube.key",
    )

    deadline = time.monotonic() + PATIENCE_S
    while True:
        try:
            kubectl("get --raw /readyz")
            kubectl("get namespace default")
            return
        except RuntimeError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)
