/** The cluster behind the playground. It runs in a Web Worker, which supplies the clock ticks and the commands. */
import { createCluster } from '#cluster/create'
import { type InspectorCommand, LiveSession } from '#inspection/live-session'
import { builtInMachines as machines } from '#machines/catalogue'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import type { TraceUpdate, WalkthroughCommand } from './protocol.ts'
import { WALKTHROUGHS, type Walkthrough } from './walkthroughs.ts'

export class Playground {
  private speed = 1
  private current = this.start()

  /** Advances virtual time by what `elapsedMs` of real time amount to. */
  tick(elapsedMs: number): TraceUpdate {
    if (this.speed > 0) this.current.cluster.run(elapsedMs * this.speed)
    return this.takeUpdate()
  }

  execute(command: InspectorCommand | WalkthroughCommand): TraceUpdate {
    if (command.type === 'walkthrough') this.runWalkthrough(command)
    // Unlike a live session, this waits for the API server, so that a rejected field is reported with its line.
    else if (command.type === 'apply') this.current.cluster.apply(command.yaml)
    else this.current.session.execute(command)
    return this.takeUpdate()
  }

  private runWalkthrough(command: WalkthroughCommand): void {
    const { options, run } = WALKTHROUGHS[command.walkthrough] ?? {}
    this.current = this.start(options)
    this.speed = 0
    run?.(this.current.cluster)
  }

  private start(options?: Walkthrough['options']) {
    const cluster = createCluster({ nodes: 3, strict: false, ...options })
    // The last steps of the boot would be the first changes in the trace.
    cluster.run('1s')
    return { cluster, session: new LiveSession(cluster, (speed) => void (this.speed = speed)) }
  }

  private takeUpdate(): TraceUpdate {
    const chunk = this.current.session.takeChunk()
    const statecharts = chunk.firstStep === 0 ? machines.map(describeStatechart) : []
    return { chunks: [{ ...chunk, statecharts }], speed: this.speed, faults: this.current.session.faultMenu }
  }
}
