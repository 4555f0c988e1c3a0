/** The cluster behind the playground. It runs in a Web Worker, which supplies the clock ticks and the commands. */
import { createCluster } from '#cluster/create'
import { type InspectorCommand, LiveSession } from '#inspection/live-session'
import { builtInMachines as machines } from '#machines/catalogue'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import type { InspectorSelection, TraceUpdate, WalkthroughCommand } from './protocol.ts'
import { WALKTHROUGHS } from './walkthroughs.ts'

export class Playground {
  private speed = 1
  private current = this.start(1)

  /** Advances virtual time by what `elapsedMs` of real time amount to. */
  tick(elapsedMs: number): TraceUpdate {
    if (this.speed > 0) this.current.cluster.run(elapsedMs * this.speed)
    return this.takeUpdate()
  }

  execute(command: InspectorCommand | WalkthroughCommand): TraceUpdate {
    if (command.type === 'walkthrough') return { selection: this.runWalkthroughStep(command), ...this.takeUpdate() }
    this.current.session.execute(command)
    return this.takeUpdate()
  }

  private runWalkthroughStep(command: WalkthroughCommand): InspectorSelection {
    const { controlPlanes = 1, steps = [] } = WALKTHROUGHS[command.walkthrough] ?? {}
    const { run, show = {} } = steps[command.step] ?? {}
    if (command.step === 0) this.current = this.start(controlPlanes)
    this.speed = 0
    run?.(this.current.cluster)
    return typeof show === 'function' ? show(this.current.cluster) : show
  }

  private start(controlPlanes: number) {
    const cluster = createCluster({ nodes: 3, controlPlanes, strict: false })
    return { cluster, session: new LiveSession(cluster, (speed) => void (this.speed = speed)) }
  }

  private takeUpdate(): TraceUpdate {
    const chunk = this.current.session.takeChunk()
    const statecharts = chunk.firstStep === 0 ? machines.map(describeStatechart) : []
    return { chunks: [{ ...chunk, statecharts }], speed: this.speed, faults: this.current.session.faultMenu }
  }
}
