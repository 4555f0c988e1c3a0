/** Connects the inspector to a cluster that runs against the wall clock. */
import type { Cluster } from '#runtime/cluster/cluster'
import { type InspectorCommand, LiveSession } from '#runtime/cluster/control/live-session'
import type { LiveClock } from '../serve/live-clock.ts'
import { ChunkLog } from './chunk-log.ts'
import type { TraceUpdate } from './protocol.ts'

/** How often new trace data is collected. This continues with no page open, because it also limits the trace's size. */
const COLLECT_INTERVAL_MS = 1_000

export class LiveInspector {
  /** Drives the cluster's simulated time. It is set after start-up, so that the trace includes the first apply. */
  clock: LiveClock | undefined
  private readonly session: LiveSession
  private readonly log = new ChunkLog()

  constructor(cluster: Cluster) {
    this.session = new LiveSession(cluster, (factor) => {
      if (this.clock !== undefined) this.clock.speed = factor === 0 ? 'paused' : { times: factor }
    })
    setInterval(() => this.collect(), COLLECT_INTERVAL_MS).unref()
  }

  /** @param cursor From the previous update; 0 reads the whole trace. */
  readUpdate(cursor: number): TraceUpdate {
    this.collect()
    const pace = this.clock?.speed
    return {
      ...this.log.read(cursor),
      faults: this.session.faultMenu,
      terminal: this.session.terminal,
      speed: typeof pace === 'object' ? pace.times : pace === 'real' ? 1 : pace === 'paused' ? 0 : undefined,
    }
  }

  execute(command: InspectorCommand): void {
    this.session.execute(command)
    this.clock?.scheduleTick()
  }

  private collect(): void {
    const chunk = this.session.takeChunk()
    if (chunk.steps.length > 0) this.log.add(chunk)
  }
}
