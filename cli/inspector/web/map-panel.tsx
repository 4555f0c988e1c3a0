/** The map with the current change or message, beside the statechart of the actor that is responsible for it. */

import { useMemo, useState } from 'preact/hooks'
import { summarizeApplication } from '#inspection/application/application'
import { getChangeFlow, getMessageFlow } from '#inspection/pictures/flows'
import { shortenAddress } from '#inspection/recording/labels'
import { listVisitedStates } from '#inspection/summaries/component-state'
import { findReportedSyncFailure, type SyncFailure } from '#inspection/summaries/failed-sync'
import { formatVirtualTime } from '#runtime/base/options/duration'
import { findMainFlow } from '#runtime/diagrams/statechart/fit'
import {
  isWithinState,
  listFalseGuards,
  type Statechart,
  type StatechartTransition,
} from '#runtime/diagrams/statechart/model'
import { isDrawnWhole } from '#runtime/diagrams/statechart/outline'
import { listFocusableStates } from '#runtime/diagrams/statechart/view'
import { ApplicationMap } from './application-map.tsx'
import { ClusterMap, SimulationMap } from './cluster-map.tsx'
import { StatechartView } from './details/statechart-view.tsx'
import { FlowOverlay } from './flow-overlay.tsx'
import { findCurrentChange, isByMessage, type PanelProps, showActor } from './state.ts'
import { Words } from './words.tsx'

const MAX_LISTED_TRANSITIONS = 4

/** Returns the change at the time cursor, and the arrows that show it or the current message. */
export function useFlow(props: PanelProps) {
  const { trace, step } = props
  const change = isByMessage(props) ? undefined : findCurrentChange(props)
  const message = isByMessage(props) ? step : undefined
  // The arrows of a recent change are recomputed, because a live cluster may still be reacting to it.
  const isRecent = change !== undefined && trace.getTimeMs(trace.steps.length - 1) - change.atMs < 1_000
  const flow = useMemo(
    () => (message === undefined ? change && getChangeFlow(trace, change) : getMessageFlow(trace, message)),
    [trace, change, message, isRecent && trace.steps.length],
  )
  return { change, flow }
}

interface SystemMapProps extends PanelProps, ReturnType<typeof useFlow> {
  /** Whether the application starts folded, to leave room for the pods. */
  readonly isCompact?: boolean
}

export function SystemMap({ change, flow, isCompact, ...props }: SystemMapProps) {
  const { trace, step, select } = props
  const application = useMemo(() => summarizeApplication(trace, step), [trace, step])
  const [applicationWidthPx, setApplicationWidthPx] = useState(0)
  const Hosts = trace.isCluster ? ClusterMap : SimulationMap
  return (
    <section class="column map-panel" aria-label="Map" style={{ '--application-width': `${applicationWidthPx}px` }}>
      <div class="caption">
        {flow && <time>{formatVirtualTime(flow.atMs)}</time>}
        <span class={flow?.isFailure ? 'bad' : ''} title={flow?.sentence}>
          <Words text={flow?.sentence ?? 'Nothing has changed yet.'} />
        </span>
        {change && (
          <button class="link" onClick={() => select({ why: String(change.step), change: String(change.id) })}>
            Why?
          </button>
        )}
      </div>
      <ApplicationMap {...props} isOpenAtFirst={!isCompact} application={application} onWidth={setApplicationWidthPx} />
      <div class="scroll" tabIndex={0}>
        <div class="map">
          <Hosts {...props} application={application} flow={flow} />
          {flow && <FlowOverlay key={`${flow.step} ${change?.id}`} flow={flow} />}
        </div>
      </div>
    </section>
  )
}

export function MapPanel(props: PanelProps) {
  const { trace, select } = props
  const { change, flow } = useFlow(props)
  const failure = change && findReportedSyncFailure(trace, change)
  return (
    <>
      <SystemMap {...props} change={change} flow={flow} />
      <section class="column active-chart" aria-label="Active statechart">
        <ActiveStatechart trace={trace} step={failure?.step ?? flow?.step ?? -1} failure={failure} select={select} />
      </section>
    </>
  )
}

/** Returns the innermost compound state that contains a transition, or a larger one if that can be drawn whole. */
function findEnclosingState(statechart: Statechart, { source, targets }: StatechartTransition): string {
  const encloses = (path: string) =>
    isWithinState(source, path) && targets.every((target) => target !== path && isWithinState(target, path))
  const paths = listFocusableStates(statechart)
    .map(({ path }) => path)
    .filter(encloses)
  return paths.find((path) => isDrawnWhole(statechart, path)) ?? paths.at(-1) ?? ''
}

/** Returns the last transition of the parallel region that reacted first. Those of other regions are side effects. */
function findDecisiveTransition({ states }: Statechart, transitions: readonly StatechartTransition[]) {
  const parallel = new Set(states.filter(({ type }) => type === 'parallel').map(({ path }) => path))
  const regions = states.filter(({ parent }) => parent !== undefined && parallel.has(parent))
  const region = regions.findLast(({ path }) => isWithinState(transitions[0]?.source ?? '', path))
  return transitions.findLast(({ source }) => isWithinState(source, region?.path ?? ''))
}

function ActiveStatechart({
  trace,
  step,
  select,
  failure,
}: Pick<PanelProps, 'trace' | 'step' | 'select'> & { readonly failure: SyncFailure | undefined }) {
  const [opened, setOpened] = useState<{ step: number; focus: string | undefined }>()
  const { actor: id = -1, transitions = [], states = [], label } = trace.steps[step] ?? {}
  const ids = failure ? [failure.transition.id] : transitions
  const actor = trace.actors[id]
  const statechart = trace.statecharts.get(actor?.machine ?? '')
  const hasMainFlow = useMemo(() => statechart && findMainFlow(statechart, '') !== undefined, [statechart])
  if (actor === undefined || statechart === undefined)
    return <p class="empty">No component acts in this step. When one does, its statechart appears here.</p>
  const taken = ids.flatMap((transition) => statechart.transitions[transition] ?? [])
  const moves = taken.filter(({ targets }) => targets.length > 0)
  const listed = (moves.length > 0 ? moves : taken).slice(-MAX_LISTED_TRANSITIONS)
  const decisive = findDecisiveTransition(statechart, moves.length > 0 ? moves : taken)
  // A main flow covers the whole machine. An outline is legible only around the transition.
  const openingFocus = hasMainFlow ? undefined : decisive && findEnclosingState(statechart, decisive)
  const focus = opened?.step === step ? opened.focus : openingFocus
  return (
    <>
      <div class="caption">
        <span title={actor.address}>
          <b>{actor.component}</b>{' '}
          <span class="muted">
            {trace.isCluster && <Words text={shortenAddress(actor.address).replace(`${actor.component}/`, '')} />}
            {failure && `, when its sync failed at ${formatVirtualTime(trace.getTimeMs(step))}`}
          </span>
        </span>
        <button class="link" onClick={() => select({ ...showActor(actor.address), focus, step: String(step) })}>
          Details
        </button>
      </div>
      <StatechartView
        opensAs={hasMainFlow && !focus ? 'flow' : 'outline'}
        visitedStates={failure?.visitedStates ?? listVisitedStates(trace, id, step)}
        statechart={statechart}
        overlay={{ activeStates: failure ? [failure.transition.source] : states, takenTransitions: ids }}
        selection={{ focus }}
        select={(changes) => setOpened({ step, focus: changes.focus })}
      />
      <ol class="taken-transitions" aria-label="Transitions taken" tabIndex={0}>
        {listed.length === 0 && <li class="muted">{label}: no transition</li>}
        {listed.map((transition) => (
          <TakenTransition statechart={statechart} transition={transition} />
        ))}
      </ol>
    </>
  )
}

function TakenTransition({ statechart, transition }: { statechart: Statechart; transition: StatechartTransition }) {
  const { source, targets, trigger, guard, actions } = transition
  const getName = (path: string) => statechart.states.find((state) => state.path === path)?.name
  const falseGuards = listFalseGuards(statechart, transition).map((name) => `[${name}]`)
  return (
    <li>
      {getName(source)} {targets.length > 0 && <b>→ {targets.map(getName).join(', ')}</b>}{' '}
      <span class="muted">{trigger}</span> {guard && <mark>[{guard}]</mark>}{' '}
      {falseGuards.length > 0 && (
        <span class="muted">
          {falseGuards.join(', ')} {falseGuards.length === 1 ? 'was' : 'were'} false{' '}
        </span>
      )}
      {targets.length === 0 && actions.length > 0 && <span class="muted">/ {actions.join(', ')}</span>}
    </li>
  )
}
