"""Runs the pods of a StatefulSet as Docker containers, with their image, environment, user, volumes and DNS names.

It does not schedule, and enforces no NetworkPolicy. Its network has no route to the outside.
"""

import base64
import http.client
import json
import os
import re
import time

from chart import CommandError, get, run


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in get(f"secret/{name}")["data"].items()}


def environment(container, fields):
    variables = {}
    for variable in container["env"]:
        match variable:
            case {"valueFrom": {"fieldRef": {"fieldPath": path}}} if path.startswith("metadata.labels["):
                # Kubernetes sets the variable of a missing label to the empty string.
                value = fields.get(path, "")
            case {"valueFrom": {"fieldRef": {"fieldPath": path}}}:
                value = fields[path]
            case {"valueFrom": {"secretKeyRef": source}}:
                data = secret(source["name"])
                if source.get("optional") and source["key"] not in data:
                    continue
                value = data[source["key"]]
            case _:
                value = re.sub(r"\$\$|\$\((\w+)\)", lambda m: variables.get(m[1], m[0]) if m[1] else "$", variable["value"])
        variables[variable["name"]] = value
    return variables


def files_of(volume):
    if "secret" in volume:
        return secret(volume["secret"]["secretName"]), volume["secret"]["defaultMode"]
    source = volume["configMap"]
    data = get(f"configmap/{source['name']}")["data"]
    files = {item["path"]: data[item["key"]] for item in source["items"]} if "items" in source else data
    return files, source["defaultMode"]


class Kubelet:
    def __init__(self, name, directory):
        self.name, self.directory, self.containers = name, directory, {}
        self.network = f"conclave-chart-{os.getpid()}"
        run("docker", "network", "create", "--internal", self.network)

    def close(self):
        for container in self.containers.values():
            run("docker", "rm", "--force", container)
        run("docker", "network", "rm", self.network)

    def start(self, *ordinals):
        """Starts or replaces pods, and waits until their probes pass."""
        stateful_set = get(f"statefulset/{self.name}")
        self.stop(*(self.containers.keys() & ordinals))
        for ordinal in ordinals:
            self.containers[ordinal] = run("docker", "create", *self.arguments(stateful_set, ordinal)).strip()
            run("docker", "start", self.containers[ordinal])
        [container] = stateful_set["spec"]["template"]["spec"]["containers"]
        paths = [container[f"{probe}Probe"]["httpGet"]["path"] for probe in ("startup", "liveness", "readiness")]
        self.wait(lambda: all(self.request(ordinal, path)[0] == 200 for ordinal in ordinals for path in paths))

    def stop(self, *ordinals):
        for ordinal in ordinals:
            run("docker", "stop", self.containers[ordinal])
            run("docker", "rm", self.containers.pop(ordinal))

    def arguments(self, stateful_set, ordinal):
        pod, namespace = stateful_set["spec"]["template"]["spec"], stateful_set["metadata"]["namespace"]
        name, domain = f"{self.name}-{ordinal}", f"{stateful_set['spec']['serviceName']}.{namespace}.svc"
        [container], ids = pod["containers"], pod["securityContext"]
        yield from ["--pull=never", "--read-only", "--cap-drop=ALL", "--security-opt=no-new-privileges", "--no-healthcheck"]
        yield from [f"--user={ids['runAsUser']}:{ids['runAsGroup']}", f"--group-add={ids['fsGroup']}"]
        yield from [f"--network={self.network}", f"--network-alias={domain}", f"--network-alias={name}.{domain}"]
        # Names of stopped pods must not be passed on to this machine's DNS server.
        yield "--dns=127.0.0.1"
        for variable, value in environment(container, {"metadata.name": name, "metadata.namespace": namespace}).items():
            yield f"--env={variable}={value}"
        volumes = {volume["name"]: files_of(volume) for volume in pod["volumes"]}
        for mount in container["volumeMounts"]:
            path = self.directory / name / mount["name"]
            path.mkdir(parents=True, exist_ok=True)
            os.chown(path, 0, ids["fsGroup"])
            path.chmod(0o2775)
            files, mode = volumes.get(mount["name"], ({}, None))
            for file, text in files.items():
                (path / file).write_text(text)
                (path / file).chmod(mode)
            yield f"--volume={path}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}"
        yield from [container["image"], *container["args"]]

    def conclave(self, ordinal, *arguments):
        return run("docker", "exec", self.containers[ordinal], "/conclave", *arguments)

    def request(self, ordinal, path, body=None, token=None):
        [state] = json.loads(run("docker", "inspect", self.containers[ordinal]))
        assert state["State"]["Running"], self.logs()
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        connection = http.client.HTTPConnection(state["NetworkSettings"]["Networks"][self.network]["IPAddress"], 8080, 30)
        try:
            connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.load(response)
        finally:
            connection.close()

    def wait(self, condition):
        deadline, error = time.monotonic() + 180, None
        while time.monotonic() < deadline:
            try:
                if condition():
                    return
            except (OSError, CommandError) as caught:
                error = caught
            time.sleep(0.5)
        raise TimeoutError(self.logs()) from error

    def logs(self):
        return "\n".join(run("sh", "-c", 'docker logs --tail 10 "$0" 2>&1', each) for each in self.containers.values())
