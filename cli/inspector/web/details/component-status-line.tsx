import { findComponentOfActor } from '#machines/components'
import { getProcessState } from '#runtime/inspection/summaries/component-state'
import { formatStatus, getComponentStatus } from '#runtime/inspection/summaries/component-status'
import type { ComponentWork } from '#runtime/inspection/summaries/component-work'
import { type PanelProps, showActor } from '../state.ts'
import { HEALTH_CLASSES } from './actor-panel.tsx'

type Props = PanelProps & { readonly address: string; readonly work: ComponentWork }

/** Says how the chart relates to the selected component. */
function describeWork({ address, work }: Props): string {
  if (work.leader !== undefined) return `This is the work of the leader, ${work.leader}.`
  if (work.idleMachine !== undefined) return 'The component has not done this work in this run yet.'
  const { main } = findComponentOfActor(address) ?? {}
  if (main?.count === 'one') return ''
  return 'This is its latest notable work.'
}

/** The state of a component's process, above the chart of its work. */
export function ComponentStatusLine(props: Props) {
  const { trace, step, select, address, work } = props
  const showsProcess = work.address === address && work.idleMachine === undefined
  if (showsProcess) return null
  const status = getComponentStatus(trace, address, step)
  const { problems } = getProcessState(trace, address, step)
  return (
    <p class="component-status">
      <span class="grow">
        {address}: <b class={HEALTH_CLASSES[status.health]}>{formatStatus(status)}</b>.{' '}
        {problems.length > 0 ? (
          <span class="bad">{problems[0]}</span>
        ) : (
          <span class="muted">{describeWork(props)}</span>
        )}
      </span>
      {status.actor >= 0 && (
        <button
          class="link"
          title={`Show the statechart of ${address} itself`}
          onClick={() => select(showActor(address))}
        >
          Process chart
        </button>
      )}
    </p>
  )
}
