"""What the chart renders, and what nodes make of it. Needs no API server; tests/run deploy runs it."""

import os
import re
import socket
import subprocess
import tempfile
import time
import tomllib
import unittest
import urllib.request
from contextlib import ExitStack, suppress
from pathlib import Path

import yaml
from chart import CHART, EXAMPLE, PROJECT, REQUIRED, SOURCE, CommandError, helm, run
from kubelet import environment

# Its pods refer to no Secret in their environment.
NO_BOOTSTRAP = REQUIRED | {"bootstrap": {"enabled": False}}
RELEASE_FIELDS = {"namespace", "helm.sh/chart", *(f"app.kubernetes.io/{name}" for name in ("instance", "version", "managed-by"))}
ZONE_LABEL = "topology.kubernetes.io/zone"
ZONE_FIELD = f"metadata.labels['{ZONE_LABEL}']"


def parse(text):
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in yaml.safe_load_all(text) if each}


def render(values, release="conclave"):
    return parse(helm("template", release, CHART, "--kube-version", "1.30.4-eks-2d5f260", values=values))


def pod(objects):
    return objects["StatefulSet/conclave"]["spec"]["template"]["spec"]


def pod_file(objects, ordinal):
    """The text of the file that CONCLAVE_CONFIG names in this pod, found through its mount, volume and ConfigMap."""
    [container] = pod(objects)["containers"]
    path = Path(pod_environment(objects, ordinal)["CONCLAVE_CONFIG"])
    [mount] = [each for each in container["volumeMounts"] if Path(each["mountPath"]) == path.parent]
    [volume] = [each for each in pod(objects)["volumes"] if each["name"] == mount["name"]]
    return objects[f"ConfigMap/{volume['configMap']['name']}"]["data"][path.name]


def pod_environment(objects, ordinal, zone=None):
    fields = {"metadata.name": f"conclave-{ordinal}", "metadata.namespace": "identity"} | ({ZONE_FIELD: zone} if zone else {})
    return environment(pod(objects)["containers"][0], fields)


def normalized(value):
    if isinstance(value, list):
        return [normalized(each) for each in value]
    if not isinstance(value, dict):
        return value
    fields = {name: normalized(each) for name, each in value.items() if name not in RELEASE_FIELDS}
    if "env" in fields:
        fields["env"] = {each["name"]: each.get("value", each.get("valueFrom")) for each in fields["env"]}
    return fields


class Chart(unittest.TestCase):
    maxDiff = None

    def test_lint(self):
        helm("lint", "--strict", CHART, values=EXAMPLE)

    def test_has_the_version_of_the_binary(self):
        version = tomllib.loads((PROJECT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
        chart = yaml.safe_load((SOURCE / "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_defaults_equal_the_plain_manifests(self):
        directory = PROJECT / "scripts/deploy/kubernetes"
        kustomization = yaml.safe_load((directory / "kustomization.yaml").read_text())
        plain = normalized(parse("---\n".join((directory / name).read_text() for name in kustomization["resources"])))
        container = pod(plain)["containers"][0]
        container["image"] = "{newName}:{newTag}".format(**kustomization["images"][0])
        container["env"]["CONCLAVE_PUBLIC_URL"] = REQUIRED["url"]
        # The defaults of Kubernetes.
        container["imagePullPolicy"] = "IfNotPresent"
        plain["Service/conclave"]["spec"]["type"] = "ClusterIP"
        rendered = normalized(render(NO_BOOTSTRAP))
        self.assertEqual(yaml.safe_dump(rendered), yaml.safe_dump(plain))

    def test_generates_nothing(self):
        objects = render(EXAMPLE)
        self.assertEqual(objects, render(EXAMPLE))
        self.assertNotIn("Secret", {each["kind"] for each in objects.values()})

    def test_ldap_gets_ports_and_a_certificate(self):
        objects = render(EXAMPLE | {"ldap": {"enabled": True, "tlsSecret": "ldap-example-com"}})
        container = normalized(pod(objects)["containers"][0])
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        service = {port["port"]: port["targetPort"] for port in objects["Service/conclave"]["spec"]["ports"]}
        allowed = objects["NetworkPolicy/conclave"]["spec"]["ingress"][1]["ports"]
        for number, name in [(389, "ldap"), (636, "ldaps")]:
            self.assertEqual(container["env"][f"CONCLAVE_{name.upper()}_LISTEN"], f"0.0.0.0:{ports[service[number]]}")
            self.assertIn({"port": name}, allowed)
        self.assertIn("ldap-example-com", [volume.get("secret", {}).get("secretName") for volume in pod(objects)["volumes"]])
        with self.assertRaisesRegex(CommandError, "ldap.tlsSecret is required"):
            render(EXAMPLE | {"ldap": {"enabled": True}})

    def test_settings_keep_their_values(self):
        settings = {
            "max_import_bytes": (268435456, "268435456"),
            "otlp_sample_ratio": (0, "0"),
            "sign_up": (False, "off"),
            "rate_limit_login": (False, "off"),
            "trusted_proxies": (["10.0.0.0/8", "::1"], "10.0.0.0/8,::1"),
            "log_format": (None, None),
            "backup_keep": (None, None),
        }
        values = {"url": "https://ID.example.com/", "settings": {name: given for name, (given, _) in settings.items()}}
        environment = pod(normalized(render(REQUIRED | values)))["containers"][0]["env"]
        self.assertEqual(environment["CONCLAVE_PUBLIC_URL"], "https://id.example.com")
        for name, (_, expected) in settings.items():
            self.assertEqual(environment.get(f"CONCLAVE_{name.upper()}"), expected, name)

    def test_mistakes_are_named(self):
        for values, message in [
            ({}, "(?s)image.repository.*url.*existingSecret.*bootstrap.organization.*bootstrap.existingSecret"),
            (REQUIRED | {"replicaCount": 5}, "replicaCount"),
            (REQUIRED | {"url": "https://example.com/auth"}, "without a path"),
            (REQUIRED | {"settings": {"jwt_secret": "hunter2", "data_dir": "/"}}, "(?s)data_dir is managed.*is a secret"),
            (REQUIRED | {"ingress": {"enabled": True}}, "(?s)trusted_proxies.*networkPolicy.from"),
            (REQUIRED | {"service": {"type": "LoadBalancer"}}, "networkPolicy.from must have an ipBlock"),
            (EXAMPLE | {"url": "https://10.0.0.5:8443"}, "not an IP address"),
            (EXAMPLE | {"url": "https://id..example.com"}, "must be an https URL"),
            (REQUIRED | {"fullnameOverride": "1id.prod"}, "fullnameOverride"),
            (REQUIRED | {"extraEnv": [{"name": "CONCLAVE_PUBLIC_URL", "value": "hunter2"}]}, "repeats CONCLAVE_PUBLIC_URL"),
            (REQUIRED | {"extraEnv": [{"name": "CONCLAVE_LOG_FORMAT", "value": "text"}]}, "repeats CONCLAVE_LOG_FORMAT"),
            (REQUIRED | {"extraEnv": [{"name": "TZ", "value": "UTC"}] * 2}, "repeats TZ"),
        ]:
            with self.subTest(message):
                with self.assertRaisesRegex(CommandError, message) as raised:
                    render(values)
                self.assertNotIn("hunter2", str(raised.exception))

    def test_a_tag_may_be_all_digits(self):
        by_flag = parse(helm("template", "conclave", CHART, "--set", "image.tag=1234567", values=REQUIRED))
        by_file = render(REQUIRED | {"image": REQUIRED["image"] | {"tag": 1234567}})
        for objects in (by_flag, by_file):
            self.assertEqual(pod(objects)["containers"][0]["image"], REQUIRED["image"]["repository"] + ":1234567")

    def test_any_release_name_gives_valid_names(self):
        for release in ("1id.prod", "id.prod", "1conclave", "a" * 50 + "--b"):
            for each in render(EXAMPLE, release).values():
                self.assertRegex(each["metadata"]["name"], r"^[a-z][a-z0-9-]{0,61}[a-z0-9]$")

    def test_an_ip_address_works_without_an_ingress(self):
        self.assertIn("Service/conclave", render(REQUIRED | {"url": "https://10.0.0.5"}))

    def test_a_load_balancer_can_keep_the_address_of_the_client(self):
        objects = render(EXAMPLE | {"service": {"type": "LoadBalancer", "externalTrafficPolicy": "Local"}})
        self.assertEqual(objects["Service/conclave"]["spec"]["externalTrafficPolicy"], "Local")

    def test_a_variable_may_replace_a_removed_setting(self):
        variable = {"name": "CONCLAVE_LOG_FORMAT", "value": "text"}
        objects = render(REQUIRED | {"settings": {"log_format": None}, "extraEnv": [variable]})
        self.assertEqual([each for each in pod(objects)["containers"][0]["env"] if each["name"] == variable["name"]], [variable])

    def test_the_platform_may_assign_user_ids(self):
        ids = dict.fromkeys(["runAsUser", "runAsGroup", "fsGroup"])
        context = pod(render(REQUIRED | {"podSecurityContext": ids}))["securityContext"]
        self.assertEqual(set(context), {"runAsNonRoot", "fsGroupChangePolicy", "seccompProfile"})

    def test_the_ingress_has_all_routes_but_the_internal_ones(self):
        files = [file for crate in ("src/api", "src/console") for file in (PROJECT / crate).rglob("*.rs")]
        # The paths of `pages!` are below that of an organization.
        code = re.sub(r"\bpages!\(.*", "", "".join(file.read_text() for file in files))
        routes = set(re.findall(r'\b(?:GET|POST|PUT|PATCH|DELETE),?\s+"(/[^/"]*)', code))
        routes |= set(re.findall(r'^    "(/[^"]+)",$', (PROJECT / "src/api/openid/root.rs").read_text(), re.MULTILINE))
        routes |= set(re.findall(r'PREFIX: &str = "(/[^/"]+)"', (PROJECT / "src/api/forward_auth/mod.rs").read_text()))
        paths = {each["path"] for each in render(EXAMPLE)["Ingress/conclave"]["spec"]["rules"][0]["http"]["paths"]}
        self.assertEqual(routes - paths, {"/forward-auth", "/metrics", "/ready", "/readyz"})


class Backups(unittest.TestCase):
    def test_keys_come_from_a_secret(self):
        backup = {"target": "s3://acme/Köln 1", "endpoint": "http://minio:9000", "existingSecret": "s3"}
        variables = pod(normalized(render(EXAMPLE | {"backup": backup, "caBundle": {}})))["containers"][0]["env"]
        self.assertEqual(variables["CONCLAVE_BACKUP_TARGET"], backup["target"])
        self.assertEqual(variables["CONCLAVE_BACKUP_S3_ENDPOINT"], backup["endpoint"])
        for key in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY"):
            self.assertEqual(variables[f"CONCLAVE_BACKUP_S3_{key}"], {"secretKeyRef": {"name": "s3", "key": f"AWS_{key}"}})

    def test_a_web_identity_gets_a_token_for_sts_only(self):
        backup = {"target": "s3://acme", "webIdentity": {"enabled": True, "roleArn": "arn:role"}}
        spec = pod(normalized(render(EXAMPLE | {"backup": backup})))
        [container] = spec["containers"]
        [volume] = [each for each in spec["volumes"] if "projected" in each]
        [mount] = [each for each in container["volumeMounts"] if each["name"] == volume["name"]]
        token = volume["projected"]["sources"][0]["serviceAccountToken"]
        self.assertEqual(container["env"]["CONCLAVE_BACKUP_S3_WEB_IDENTITY_TOKEN_FILE"], f"{mount['mountPath']}/{token['path']}")
        self.assertEqual(container["env"]["CONCLAVE_BACKUP_S3_ROLE_ARN"], "arn:role")
        self.assertEqual(token["audience"], "sts.amazonaws.com")
        self.assertFalse(spec["automountServiceAccountToken"])

    def test_the_service_account_has_annotations(self):
        annotations = {"eks.amazonaws.com/role-arn": "arn:role"}
        objects = render(REQUIRED | {"serviceAccount": {"annotations": annotations}})
        self.assertEqual(objects["ServiceAccount/conclave"]["metadata"]["annotations"], annotations)

    def test_values_of_an_earlier_chart_render(self):
        self.assertEqual(render(REQUIRED | {"backup": None, "serviceAccount": None}), render(REQUIRED))

    def test_mistakes_are_named(self):
        for values, message in [
            ({"backup": {"target": "S3://acme"}}, "networkPolicy.egress"),
            ({"backup": {"target": "acme/conclave"}}, "must be s3://"),
            ({"backup": {"existingSecret": "s3", "webIdentity": {"enabled": True}}}, "use one of them"),
            ({"settings": {"backup_s3_secret_access_key": "hunter2"}}, "is a secret"),
        ]:
            with self.subTest(message), self.assertRaisesRegex(CommandError, message):
                render(REQUIRED | values)


class Restores(unittest.TestCase):
    VALUES = EXAMPLE | {"backup": {"target": "s3://acme", "webIdentity": {"enabled": True}}, "pods": [{"zone": "a"}]}

    def test_the_restore_has_the_settings_and_files_of_the_node(self):
        spec = pod(render(self.VALUES | {"restore": {"name": "first"}}))
        [restore], [node] = spec["initContainers"], spec["containers"]
        self.assertEqual(restore["args"][-2:], ["--once", "first"])
        for field in ("image", "imagePullPolicy", "env", "securityContext", "resources", "volumeMounts"):
            self.assertEqual(restore[field], node[field], field)

    def test_choices_become_flags(self):
        switches = dict.fromkeys(["keepApiKeys", "keepDisabled", "acceptLoss"], True)
        for point, expected in [(48211000, "48211000"), (0, "0"), ("2026-03-02 09:14Z", "2026-03-02 09:14Z")]:
            restore = switches | {"name": 20260302, "history": "0123", "to": point}
            arguments = pod(render(self.VALUES | {"restore": restore}))["initContainers"][0]["args"]
            self.assertEqual(arguments[4:10], ["--history", "0123", "--once", "20260302", "--to", expected])
            self.assertEqual(arguments[10:], ["--accept-loss", "--keep-api-keys", "--keep-disabled"])

    def test_values_of_an_earlier_chart_render(self):
        self.assertEqual(render(REQUIRED | {"restore": None}), render(REQUIRED))

    def test_mistakes_are_named(self):
        for values, message in [
            (REQUIRED | {"restore": {"name": "first"}}, "requires backup.target"),
            (self.VALUES | {"restore": {"keepApiKeys": True}}, "restore.name is required"),
            (self.VALUES | {"restore": {"name": "../first"}}, "name"),
        ]:
            with self.subTest(message), self.assertRaisesRegex(CommandError, message):
                render(values)


class Zones(unittest.TestCase):
    def test_the_examples_of_the_manual_render(self):
        examples = re.findall(r"```yaml\n(.*?)```", (PROJECT / "docs/operate/kubernetes.md").read_text(), re.DOTALL)[1:]
        self.assertTrue(examples)
        for example in examples:
            helm("lint", "--strict", CHART, values=EXAMPLE | yaml.safe_load(example))

    def test_the_zone_comes_from_a_pod_label(self):
        objects = render(NO_BOOTSTRAP | {"zoneLabel": ZONE_LABEL})
        self.assertEqual(pod_environment(objects, 0, "eu-west-1a")["CONCLAVE_ZONE"], "eu-west-1a")
        self.assertEqual(objects.keys(), render(NO_BOOTSTRAP).keys())

    def test_each_pod_has_its_own_file(self):
        odd = 'Köln "1" \\ <$(POD_NAME)> #'
        pods = [{"zone": "a", "leaderPriority": 100}, {"zone": odd}, {"leaderPriority": 0}, None, {"zone": ""}]
        objects = render(NO_BOOTSTRAP | {"pods": pods})
        files = [tomllib.loads(pod_file(objects, ordinal)) for ordinal in range(5)]
        self.assertEqual(files, [{"zone": "a", "leader_priority": 100}, {"zone": odd}, {"leader_priority": 0}, {}, {}])

    def test_pods_beyond_the_list_have_the_defaults(self):
        most = yaml.safe_load((SOURCE / "values.schema.json").read_text())["properties"]["replicas"]["maximum"]
        objects = render(NO_BOOTSTRAP | {"pods": [{"zone": "a"}]})
        self.assertEqual({pod_file(objects, ordinal) for ordinal in range(1, most)}, {""})

    def test_a_flag_sets_one_pod(self):
        objects = parse(helm("template", "conclave", CHART, "--set", "pods[2].leaderPriority=0", values=NO_BOOTSTRAP))
        self.assertEqual([pod_file(objects, ordinal) for ordinal in range(3)], ["", "", "leader_priority = 0\n"])

    def test_a_change_restarts_the_pods(self):
        def template(priority, **values):
            return render(REQUIRED | values | {"pods": [{"leaderPriority": priority}]})["StatefulSet/conclave"]["spec"]["template"]

        self.assertEqual(template(1), template(1))
        self.assertNotEqual(template(1), template(2))
        self.assertNotEqual(template(1, podAnnotations=None), template(2, podAnnotations=None))
        self.assertIn("prometheus.io/scrape", template(1)["metadata"]["annotations"])

    def test_mistakes_are_named(self):
        zones, priorities = {"pods": [{}, {"zone": "a"}]}, {"pods": [{"leaderPriority": 0}]}
        for values, message in [
            ({"pods": [{"leaderPriority": 101}]}, "leaderPriority"),
            ({"pods": [{"leaderPriority": -1}]}, "leaderPriority"),
            ({"pods": [{"leader_priority": 1}]}, "leader_priority"),
            ({"pods": [{"zone": "a" * 64}]}, "zone"),
            ({"pods": [{}] * 10}, "pods"),
            ({"zoneLabel": "zone']"}, "zoneLabel"),
            ({"zoneLabel": ZONE_LABEL, "settings": {"zone": "a"}}, "settings.zone conflicts"),
            ({"zoneLabel": ZONE_LABEL, "extraEnv": [{"name": "CONCLAVE_ZONE", "value": "a"}]}, "repeats CONCLAVE_ZONE"),
            (zones | {"zoneLabel": ZONE_LABEL}, r"pods\[1\].zone has no effect"),
            (zones | {"settings": {"zone": ""}}, r"pods\[1\].zone has no effect"),
            (zones | {"extraEnv": [{"name": "CONCLAVE_CONFIG", "value": "/a"}]}, "repeats CONCLAVE_CONFIG"),
            (zones | {"settings": {"config": "/a"}}, "settings.config conflicts"),
            (priorities | {"settings": {"leader_priority": 1}}, r"pods\[0\].leaderPriority has no effect"),
            (priorities | {"extraEnv": [{"name": "CONCLAVE_LEADER_PRIORITY", "value": "1"}]}, "leaderPriority has no effect"),
        ]:
            with self.subTest(values), self.assertRaisesRegex(CommandError, message):
                render(REQUIRED | values)


@unittest.skipUnless(os.environ.get("BIN"), "BIN names no binary")
class Nodes(unittest.TestCase):
    """Runs the pods as processes on loopback, with the variables and files that the chart gives them."""

    def test_zones_from_the_list(self):
        self.start({"pods": [{"zone": "a", "leaderPriority": 100}, {"zone": "b", "leaderPriority": 0}]})
        self.expect(0, 'conclave_zone_info{zone="a"} 1', "conclave_leader_priority 100")
        self.expect(1, 'conclave_zone_info{zone="b"} 1', "conclave_leader_priority 0")
        self.assertNotIn("conclave_zone_info{", self.expect(2, "conclave_leader_priority 50"))

    def test_zones_from_labels(self):
        self.start({"zoneLabel": ZONE_LABEL, "pods": [{"leaderPriority": 100}]}, zones="abc")
        self.expect(0, 'conclave_zone_info{zone="a"} 1', "conclave_leader_priority 100")
        self.expect(2, 'conclave_zone_info{zone="c"} 1', "conclave_leader_priority 50")
        # scripts/deploy/check.py relies on this: its single node has neither series.
        self.expect(1, 'conclave_member_round_trip_seconds{node="')
        self.expect(None, "conclave_raft_zone_tolerance 1")

    def start(self, values, zones=(None, None, None)):
        objects, binary = render(NO_BOOTSTRAP | values), os.environ["BIN"]
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(binary, "init-secrets", self.directory / "keys")
        with ExitStack() as stack:
            listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(6)]
            addresses = [f"127.0.0.1:{each.getsockname()[1]}" for each in listeners]
        self.http, peers, self.processes = addresses[:3], addresses[3:], []

        for ordinal, zone in enumerate(zones):
            config = self.directory / f"{ordinal}.toml"
            config.write_text(pod_file(objects, ordinal))
            variables = pod_environment(objects, ordinal, zone) | {
                "CONCLAVE_CONFIG": config,
                "CONCLAVE_DATA_DIR": self.directory / f"data-{ordinal}",
                "CONCLAVE_AUTHORITY_FILE": self.directory / "keys/authority.pem",
                "CONCLAVE_KEY_FILE": self.directory / "keys/conclave.kek",
                "CONCLAVE_HTTP_LISTEN": self.http[ordinal],
                "CONCLAVE_PEER_LISTEN": peers[ordinal],
                "CONCLAVE_ADVERTISE_ADDRESS": peers[ordinal],
                "CONCLAVE_DISCOVER": ",".join(peers),
            }
            log = self.enterContext((self.directory / f"{ordinal}.log").open("w"))
            process = self.enterContext(subprocess.Popen([binary, "start"], env=variables, stdout=log, stderr=log))
            self.addCleanup(process.kill)
            self.processes.append(process)

    def expect(self, ordinal, *samples):
        """Waits until a node's metrics, or those of any node for None, have a line that begins with each sample."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline and all(process.poll() is None for process in self.processes):
            for address in self.http if ordinal is None else [self.http[ordinal]]:
                with suppress(OSError), opener.open(f"http://{address}/metrics", timeout=5) as response:
                    text = response.read().decode()
                    if all(f"\n{sample}" in text for sample in samples):
                        return text
            time.sleep(0.2)
        self.fail(f"no {samples}\n" + "\n".join(log.read_text()[-1000:] for log in sorted(self.directory.glob("*.log"))))


if __name__ == "__main__":
    unittest.main()
