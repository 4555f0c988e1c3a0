/** Adds what only a container's log shows to the diagnosis of a crash. Reading a log lets virtual time pass. */
import type { Cluster } from '#cluster/cluster'
import { KubectlError } from '#cluster/kubectl-result'
import { getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import { API_SERVICE_KEY, toServiceEnvVars } from '#node/kubelet/pod/service-env'
import { objectKey, type Pod } from '#protocol/objects'
import { disableServiceLinks } from './fixes.ts'
import { getId, getNamespace, getPodSpec } from './objects.ts'
import type { Violation } from './types.ts'

const MAX_LINE_LENGTH = 500

function readLastLine(cluster: Cluster, pod: Pod, container: string): string {
  try {
    const log = cluster.logs(pod.metadata.name, { ...getNamespace(pod), container })
    return log.trimEnd().split('\n').at(-1) ?? ''
  } catch (error) {
    if (error instanceof KubectlError) return ''
    throw error
  }
}

/** If the line shows the value of a Service's `NAME_PORT` variable, the program may have taken it for a setting. */
function blameServiceLink(cluster: Cluster, workload: Workload, line: string): Partial<Violation> {
  if (getPodSpec(workload).enableServiceLinks === false) return {}
  const link = cluster
    .get('services', workload.object.metadata.namespace)
    .filter((service) => objectKey(service) !== API_SERVICE_KEY)
    .flatMap((service) => toServiceEnvVars(service).map((variable) => ({ ...variable, service })))
    .find(({ key, value }) => key.endsWith('_PORT') && value.includes('://') && line.includes(value))
  if (link === undefined) return {}
  const fix = `Set enableServiceLinks: false. The kubelet sets ${link.key} to the address of ${getId(link.service)}.`
  return { fix, patches: disableServiceLinks(workload, fix) }
}

export function explainCrash(cluster: Cluster, workload: Workload, violation: Violation): Violation {
  if (violation.cause !== 'crash') return violation
  for (const pod of workload.pods) {
    const crashed = getContainerStatuses(pod).find(
      ({ state, lastState }) => !state?.running && (state?.terminated ?? lastState?.terminated)?.exitCode,
    )
    const line = crashed && readLastLine(cluster, pod, crashed.name)
    if (!crashed || !line) continue
    // A line that was cut could end in a part of a Secret's value, which the output filter would not recognize.
    const logged = line.length > MAX_LINE_LENGTH ? `a line of ${line.length} characters` : line
    const evidence = [`Container ${crashed.name} last logged: ${logged}`, ...violation.evidence]
    return { ...violation, evidence, ...blameServiceLink(cluster, workload, line) }
  }
  return violation
}
