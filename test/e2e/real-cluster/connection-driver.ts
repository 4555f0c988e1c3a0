/** Uses a `RealConnection` directly, without the checks that a `Cluster` makes first. */
import { connectToRealCluster } from '#cli/testing/real-cluster/connect'
import type { ConnectionLimits } from '#cli/testing/real-cluster/protocol'
import type { KubectlCommandLine } from '#protocol/kubectl'
import type { AdminRequest } from '#runtime/cluster/commands/command-effects'
import { splitWords } from '#runtime/cluster/commands/split-words'
import type { DiscoveredResource, TimedRealEvent } from '#runtime/cluster/real-connection/connection'

/** A busy machine can delay any answer, so a silence counts as an outage only in the tests that ask for that. */
const TEST_LIMITS = { outageMs: Infinity, finalizerWaitMs: 0 }

export function createDriver(context: string, limits: Partial<ConnectionLimits> = {}) {
  const reports: string[] = []
  const events: TimedRealEvent[] = []
  const connection = connectToRealCluster(context, (line) => reports.push(line), { ...TEST_LIMITS, ...limits })
  let lastId = 0
  const find = (name: string) => connection.resources.find(({ plural }) => plural === name) as DiscoveredResource
  const next = <Type extends TimedRealEvent['type']>(type: Type) => {
    const untilMs = connection.elapsedMs + 60_000
    for (let event = connection.receive(untilMs); event; event = connection.receive(untilMs)) {
      events.push(event)
      if (event.type === type) return event as Extract<TimedRealEvent, { type: Type }>
    }
    throw new Error(`no ${type} has arrived`)
  }
  const start = (text: string, input?: Partial<KubectlCommandLine>, streams = false): number => {
    connection.start(++lastId, { command: 'line', argv: splitWords(text), text, ...input }, { streams })
    return lastId
  }
  const run = (text: string, input?: Partial<KubectlCommandLine>) => {
    start(text, input)
    return next('exit').result
  }
  const send = (request: AdminRequest) => {
    connection.send(++lastId, find(request.resource), request)
    return next('response').response
  }
  const apply = (object: object) => run('apply -f -', { stdin: JSON.stringify(object) })
  const namespace = /namespace (orrery-\w+)/.exec(reports[0] ?? '')?.[1] as string
  return { connection, namespace, reports, events, find, next, start, run, send, apply }
}

export type Driver = ReturnType<typeof createDriver>
