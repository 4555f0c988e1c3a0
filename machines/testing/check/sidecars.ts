/** Finds containers that stop while another container of their pod, which serves requests, still needs them. */
import { parseOptionalTime } from '#base/time/time'
import type { core, Pod } from '#protocol/objects'
import type { ExperimentRun } from './experiment-run.ts'
import { delayShutdown } from './fixes.ts'
import { declaresPort, getArguments } from './objects.ts'

const LOOPBACK_ADDRESS = /\b(?:127\.0\.0\.1|localhost):(\d{2,5})\b/g
/** Statuses give whole seconds, so a shorter gap may be none. */
const MIN_GAP_MS = 2_000

const listSettings = (container: core.Container): string[] => [
  ...(container.env ?? []).map(({ value = '' }) => value),
  ...getArguments(container),
]

/** The other containers that the client's settings name by a loopback address. */
function listLocalServers({ spec }: Pod, client: core.Container) {
  const addresses = listSettings(client).flatMap((text) => [...text.matchAll(LOOPBACK_ADDRESS)])
  return addresses.flatMap(([address, port = '']) => {
    if (declaresPort(client, Number(port))) return []
    const others = spec.containers.filter((each) => each !== client)
    const server =
      others.find((each) => declaresPort(each, Number(port))) ??
      others.find((each) => getArguments(each).join(' ').split(/\W+/).includes(port))
    return server === undefined ? [] : { client, server, address }
  })
}

const getEndMs = ({ status }: Pod, container: core.Container): number | undefined => {
  const finishedAt = status?.containerStatuses?.find(({ name }) => name === container.name)?.state?.terminated
    ?.finishedAt
  return finishedAt ? parseOptionalTime(finishedAt) : undefined
}

export function checkShutdownOrder({ baseline, monitor, violations, description }: ExperimentRun): void {
  for (const { workload, deleted } of monitor.histories) {
    const [pod] = deleted
    if (pod === undefined) continue
    const probes = baseline.connectivity.probes.filter((each) => !each.isMetrics && each.backends.includes(workload.id))
    const early = pod.spec.containers
      .filter((container) => probes.some(({ targetPort }) => declaresPort(container, targetPort)))
      .flatMap((client) => listLocalServers(pod, client))
      .map((link) => ({ ...link, gapMs: (getEndMs(pod, link.client) ?? 0) - (getEndMs(pod, link.server) ?? Infinity) }))
      .find(({ gapMs }) => gapMs >= MIN_GAP_MS)
    if (early === undefined) continue
    const { client, server, address, gapMs } = early
    violations.push({
      property: 'no-failed-requests',
      severity: 'warning',
      object: workload.id,
      cause: 'sidecar-stops-first',
      message: `container ${server.name} stopped ${gapMs / 1_000}s before ${client.name}, which uses it at ${address}, during ${description}`,
      evidence: [
        `Pod ${pod.metadata.name}: both containers are stopped at the same time, each after its own preStop hook`,
      ],
      assumption: `${client.name} needs ${address} for its last requests, and ${server.name} handles SIGTERM as its profile says.`,
      fix: `Move ${server.name} to initContainers with restartPolicy: Always, so that it stops last.`,
      patches: delayShutdown(workload, server.name, gapMs / 1_000),
    })
  }
}
