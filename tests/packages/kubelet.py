"""Runs the pods of a StatefulSet in a runtime of runtimes.py, with their environment, user, volumes and DNS names.

It does not schedule, and enforces no NetworkPolicy.
"""

import base64
import json
import os
import re
import time
from contextlib import ExitStack

from chart import CommandError, get
from runtimes import Container


def secret(name):
    return {key: base64.b64decode(value).decode() for key, value in get(f"secret/{name}")["data"].items()}


def expand(text, variables):
    return re.sub(r"\$\$|\$\((\w+)\)", lambda m: variables.get(m[1], m[0]) if m[1] else "$", text)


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
                value = expand(variable["value"], variables)
        variables[variable["name"]] = value
    return variables


def files_of(volume):
    if "persistentVolumeClaim" in volume:
        return {}, None
    if "secret" in volume:
        return secret(volume["secret"]["secretName"]), volume["secret"]["defaultMode"]
    source = volume["configMap"]
    data = get(f"configmap/{source['name']}")["data"]
    files = {item["path"]: data[item["key"]] for item in source["items"]} if "items" in source else data
    return files, source["defaultMode"]


class Kubelet:
    def __init__(self, name, directory, runtime):
        self.name = name
        self.directory = directory
        self.runtime = runtime
        self.containers = {}

    def close(self):
        with ExitStack() as stack:
            for ordinal in self.containers:
                stack.callback(self.stop, ordinal)

    def start(self, *ordinals):
        """Starts or replaces pods, and waits until their probes pass."""
        stateful_set = get(f"statefulset/{self.name}")
        self.stop(*(self.containers.keys() & ordinals))
        pod = stateful_set["spec"]["template"]["spec"]
        [container] = pod["containers"]
        [first, *following] = [*pod.get("initContainers", []), container]
        for ordinal in ordinals:
            self.containers[ordinal] = self.runtime.start(self.prepare_container(stateful_set, first, ordinal))
        # An init container may wait for the node of a lower ordinal.
        for ordinal in sorted(ordinals):
            for each in following:
                self.finish(ordinal)
                self.containers[ordinal] = self.runtime.start(self.prepare_container(stateful_set, each, ordinal))
        paths = [container[f"{probe}Probe"]["httpGet"]["path"] for probe in ("startup", "liveness", "readiness")]
        self.wait(lambda: all(self.request(ordinal, path)[0] == 200 for ordinal in ordinals for path in paths))

    def stop(self, *ordinals):
        for ordinal in ordinals:
            self.runtime.stop(self.containers.pop(ordinal))

    def finish(self, ordinal):
        self.wait(lambda: not self.runtime.is_running(self.containers[ordinal]))
        assert self.runtime.exit_status(self.containers[ordinal]) == 0, self.logs()
        self.stop(ordinal)

    def prepare_container(self, stateful_set, container, ordinal):
        pod = stateful_set["spec"]["template"]["spec"]
        ids = pod["securityContext"]
        name = f"{self.name}-{ordinal}"
        namespace = stateful_set["metadata"]["namespace"]
        domain = f"{stateful_set['spec']['serviceName']}.{namespace}.svc"

        volumes = {volume["name"]: files_of(volume) for volume in pod["volumes"]}
        for mount in container["volumeMounts"]:
            path = self.directory / name / mount["mountPath"].lstrip("/")
            path.mkdir(parents=True, exist_ok=True)
            os.chown(path, 0, ids["fsGroup"])
            path.chmod(0o2755 if mount.get("readOnly") else 0o2775)
            files, mode = volumes.get(mount["name"], ({}, None))
            for file, text in files.items():
                (path / file).write_text(text)
                (path / file).chmod(mode)

        variables = environment(container, {"metadata.name": name, "metadata.namespace": namespace})
        return Container(
            image=container["image"],
            arguments=[expand(argument, variables) for argument in container["args"]],
            variables=variables,
            ids=ids,
            dns_names=[domain, f"{name}.{domain}"],
            root=self.directory / name,
            mounts={mount["mountPath"]: mount.get("readOnly", False) for mount in container["volumeMounts"]},
        )

    def conclave(self, ordinal, *arguments):
        return self.runtime.execute(self.containers[ordinal], *arguments)

    def request(self, ordinal, path, body=None, token=None):
        assert self.runtime.is_running(self.containers[ordinal]), self.logs()
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        return self.runtime.request(self.containers[ordinal], path, body and json.dumps(body), headers)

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
        return "\n".join(self.runtime.read_log(each) for each in self.containers.values())
