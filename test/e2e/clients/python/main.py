# /// script
# requires-python = ">=3.15"
# dependencies = ["kubernetes==37.0.3"]
# ///
"""The Python program of ../programs.test.ts."""
from kubernetes import client, config
from kubernetes.informer import ADDED, MODIFIED, SharedInformer
from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock
from kubernetes.stream import stream

config.load_kube_config()
core = client.CoreV1Api()
core.create_namespaced_config_map("default", {"metadata": {"name": "example"}})
core.patch_namespaced_config_map("example", "default", {"data": {"step": "patched"}})
print(stream(core.connect_get_namespaced_pod_exec, "box", "default", command=["hostname"], stdout=True), end="")

informer = SharedInformer(core.list_namespaced_config_map, "default", field_selector="metadata.name=example")
for event_type in ADDED, MODIFIED:
    informer.add_event_handler(event_type, lambda config_map: print(config_map.data["step"]))

election = electionconfig.Config(
    LeaseLock("example", "default", "candidate"),
    lease_duration=120,
    renew_deadline=60,
    retry_period=1,
    onstarted_leading=informer.start,
    onstopped_leading=None,
)
leaderelection.LeaderElection(election).run()
