/** Finds the settings with which an outage lasts longer than Kubernetes needs to deal with a lost node. */
import type { Workload } from '#cluster/queries/workloads'
import type { core } from '#protocol/objects'
import { isOnlyMeasured } from './connectivity.ts'
import type { ExperimentRun } from './experiment-run.ts'
import { formatChanges, measureDowntimeMs } from './monitor.ts'
import { formatRoundedSeconds, getId, getPodSpec, isOnLiveNode, isServing } from './objects.ts'
import type { SuggestedPatch } from './types.ts'

/** By then, the node lifecycle controller has marked the pods of a lost node as not ready. */
const DETECTION_MS = 70_000
const DEFAULT_TOLERATION_SECONDS = 300
const UNREACHABLE = 'node.kubernetes.io/unreachable'

/** A Service that publishes pods that are not ready keeps sending requests to a dead node. */
export function checkDeadEndpoints({ cluster, monitor, violations, description }: ExperimentRun): void {
  for (const probe of monitor.traffic.keys()) {
    const service = cluster.get('services').find((each) => getId(each) === probe.service)
    // Peers find each other through a headless Service, which therefore needs the setting.
    if (!service?.spec.publishNotReadyAddresses || isOnlyMeasured(probe)) continue
    const { sent, failed, spanMs, outages } = monitor.summarizeRequests(probe)
    const backend = monitor.histories.find(
      ({ workload: { id, pods } }) =>
        probe.backends.includes(id) &&
        pods.some((pod) => !isOnLiveNode(cluster, pod)) &&
        pods.some((pod) => isServing(cluster, pod)),
    )
    if (spanMs <= DETECTION_MS || backend === undefined) continue
    const fix = 'Remove publishNotReadyAddresses. Pods that must find each other can use a second, headless Service.'
    violations.push({
      property: 'recovers',
      severity: 'warning',
      object: probe.service,
      workload: backend.workload.id,
      cause: 'unready-endpoints',
      message: `${failed} of ${sent} requests failed over ${formatRoundedSeconds(spanMs)} after ${description}, because publishNotReadyAddresses keeps the lost pod in the Service`,
      evidence: outages.slice(-1).map(({ reason }) => reason),
      fix,
      patches: [{ object: probe.service, patch: { spec: { publishNotReadyAddresses: null } }, description: fix }],
    })
  }
}

const toleratesUnreachable = ({ key, effect = 'NoExecute' }: core.Toleration): boolean =>
  (!key || key === UNREACHABLE) && (!effect || effect === 'NoExecute')

/** The first toleration that matches a taint decides, so the patch puts its own before a wildcard. */
export function limitToleration(workload: Workload): SuggestedPatch[] {
  const others = (getPodSpec(workload).tolerations ?? []).filter(({ key }) => key !== UNREACHABLE)
  const limited = {
    key: UNREACHABLE,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: DEFAULT_TOLERATION_SECONDS,
  }
  return [
    {
      object: workload.id,
      patch: { spec: { template: { spec: { tolerations: [limited, ...others] } } } },
      description: `Tolerate ${UNREACHABLE} for at most ${DEFAULT_TOLERATION_SECONDS}s, which is the default.`,
    },
  ]
}

/** A workload without any other pod is down for as long as it tolerates the lost node. */
export function checkLongTolerations({ cluster, monitor, violations, description }: ExperimentRun): void {
  for (const history of monitor.histories) {
    const { workload, log } = history
    const seconds = getPodSpec(workload).tolerations?.find(toleratesUnreachable)?.tolerationSeconds ?? 0
    const downtimeMs = measureDowntimeMs(history, cluster.now)
    const isProlonged = seconds > DEFAULT_TOLERATION_SECONDS && downtimeMs > 1_000 * seconds
    // The other kinds do not replace a pod on a dead node, whenever it is evicted.
    if (!isProlonged || workload.object.kind !== 'Deployment') continue
    violations.push({
      property: 'recovers',
      severity: 'warning',
      object: workload.id,
      cause: 'not-evicted',
      message: `no replica was ready for ${formatRoundedSeconds(downtimeMs)} after ${description}, because tolerationSeconds keeps its pod on the lost node for ${seconds}s`,
      evidence: formatChanges(log),
      fix: `Lower the tolerationSeconds for ${UNREACHABLE}.`,
      patches: limitToleration(workload),
    })
  }
}
