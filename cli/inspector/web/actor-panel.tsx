import { useMemo, useState } from 'preact/hooks'
import { listFieldChanges } from '#base/collections/field-changes'
import { formatTimerName, toProgramMachineId } from '#inspection/recording/labels'
import { listVisitedStates } from '#inspection/summaries/component-state'
import { getActorState } from '#inspection/trace/actor-state'
import { findLastAtMost } from '#inspection/trace/trace'
import { findComponentOfActor } from '#machines/components'
import { formatVirtualTime } from '#runtime/base/options/duration'
import { formatTransitionLabel, isWithinState, listFalseGuards } from '#runtime/diagrams/statechart/model'
import { listFocusableStates } from '#runtime/diagrams/statechart/view'
import { ComponentPanel } from './component-panel.tsx'
import { FieldDiff } from './field-diff.tsx'
import { usePaging } from './paged.tsx'
import { type PanelProps, showProcess } from './state.ts'
import { StatechartView } from './statechart-view.tsx'

const MAX_SHOWN_MESSAGES = 20

/** Shows what is selected: a whole component, a machine without an actor, or one actor. */
export function ActorView(props: PanelProps) {
  const { component: address = '', machine } = props.selection
  const component = findComponentOfActor(address)
  if (component !== undefined)
    return <ComponentPanel key={address} {...props} component={component} address={address} />
  if (machine !== undefined) return <MachinePanel {...props} machine={machine} />
  return <ActorPanel {...props} />
}

/** The statechart of a machine that no actor has run. */
function MachinePanel({ machine, ...props }: PanelProps & { machine: string }) {
  const statechart = props.trace.statecharts.get(machine)
  if (statechart === undefined) return <p class="empty">No actor of this run has the machine {machine}.</p>
  return (
    <>
      <div class="toolbar">
        <b>{machine}</b>
        <span class="muted grow">{statechart.states[0]?.description}</span>
        <span class="badge">no actor</span>
      </div>
      <StatechartView key={machine} {...props} statechart={statechart} />
    </>
  )
}

function ComponentLink({ trace, select, process }: PanelProps & { process: string }) {
  if (!trace.isCluster || findComponentOfActor(process) === undefined) return null
  return (
    <button class="link" title="Show the whole component" onClick={() => select(showProcess(process))}>
      {process} ›
    </button>
  )
}

/** One actor: its statechart, context, timers and messages at the current step. */
function ActorPanel(props: PanelProps) {
  const { trace, step, selection, select } = props
  const id = trace.findActor(selection.actor ?? '', step)
  const actor = trace.actors[id]
  const statechart = trace.statecharts.get(actor?.machine ?? '')
  if (actor === undefined || statechart === undefined)
    return (
      <p class="empty">
        {selection.actor && `There is no actor ${selection.actor} at this time. `}Select an actor in the tree.
      </p>
    )
  const focus =
    listFocusableStates(statechart).findLast(({ path }) => isWithinState(selection.focus ?? '', path))?.path ?? ''
  const isInView = statechart.transitions.map(
    ({ source, targets }) => targets.length > 0 && [source, ...targets].some((path) => isWithinState(path, focus)),
  )
  const hasTransition = (candidate: number) => trace.steps[candidate]?.transitions.some((taken) => isInView[taken])
  const transitionSteps = trace.actors
    .filter(({ address }) => address === actor.address)
    .flatMap(({ steps }) => steps.filter((candidate, i) => i === 0 || hasTransition(candidate)))
  const index = findLastAtMost(transitionSteps, step, Number)
  const [previous, next] = [
    transitionSteps[transitionSteps[index] === step ? index - 1 : index],
    transitionSteps[index + 1],
  ]
  const overlay = {
    activeStates: step > actor.stoppedAt ? [] : trace.getStates(id, step),
    takenTransitions: trace.steps[transitionSteps[index] ?? -1]?.transitions ?? [],
  }
  return (
    <>
      <div class="toolbar">
        <ComponentLink {...props} process={actor.process} />
        <b class="wrap grow">{actor.address}</b>
        {step < actor.firstStep && (
          <span class="badge">starts at {formatVirtualTime(trace.getTimeMs(actor.firstStep))}</span>
        )}
        {step >= actor.stoppedAt && (
          <span class="badge">stopped at {formatVirtualTime(trace.getTimeMs(actor.stoppedAt))}</span>
        )}
        <button disabled={previous === undefined} onClick={() => select({ step: String(previous) })}>
          Previous transition
        </button>
        <button disabled={next === undefined} onClick={() => select({ step: String(next) })}>
          Next transition
        </button>
      </div>
      <div class="split">
        <StatechartView
          key={statechart.id}
          {...props}
          statechart={statechart}
          overlay={overlay}
          visitedStates={listVisitedStates(trace, id, step)}
        />
        <div class="scroll padded details">
          <h2>State</h2>
          {overlay.activeStates.map((path) => (
            <button class="link wrap" onClick={() => select({ focus: path })}>
              {path}
            </button>
          ))}
          <h2>
            Last transition{' '}
            {index >= 0 && (
              <button class="link" onClick={() => select({ why: String(transitionSteps[index]) })}>
                Why?
              </button>
            )}
          </h2>
          {overlay.takenTransitions
            .flatMap((taken) => statechart.transitions[taken] ?? [])
            .map((transition) => (
              <div class="wrap">
                <span class="muted">{formatTransitionLabel(transition, false)}</span>{' '}
                {transition.targets.map((target) => `→ ${target.split('.').at(-1)} `)}
                {listFalseGuards(statechart, transition).map((guard) => (
                  <div class="muted false-guard">[{guard}] was false</div>
                ))}
              </div>
            ))}
          <ActorDetails {...props} id={id} />
        </div>
      </div>
    </>
  )
}

function ActorDetails({ trace, step, select, id }: PanelProps & { id: number }) {
  const { context, changes, timers } = useMemo(() => getActorState(trace, id, step), [trace, id, step])
  const latest = trace.actors[id]?.steps.findLast((candidate) => candidate <= step) ?? -1
  const isInProgram = trace.actors[id]?.machine.endsWith(toProgramMachineId(''))
  const messages = []
  for (let i = step; i >= (trace.actors[id]?.firstStep ?? 0) && messages.length < MAX_SHOWN_MESSAGES; i--) {
    const message = trace.steps[i]
    if (message?.actor === id || message?.sender === id) messages.push({ ...message, step: i })
  }
  return (
    <>
      <h2>Changed by the last event</h2>
      <JsonTree name="event" value={trace.getDetails(latest).event ?? trace.steps[latest]?.label} />
      <FieldDiff changes={changes.flatMap(({ path, before, after }) => listFieldChanges(before, after, path))} />
      <h2>Timers</h2>
      {step < (trace.actors[id]?.stoppedAt ?? 0) && timers.length > 0 ? (
        timers.map(({ key, dueMs }) => (
          <div class="wrap">
            {formatTimerName(key)} <span class="muted">in {formatVirtualTime(dueMs - trace.getTimeMs(step))}</span>
          </div>
        ))
      ) : (
        <span class="muted">{isInProgram ? 'Not recorded for the actors of a program' : 'None'}</span>
      )}
      <h2 title="Large values are abbreviated, and API objects are shown as references">Context</h2>
      <JsonFields value={context ?? {}} />
      <h2>Messages</h2>
      {messages.map(({ step: message, atMs, label, actor, sender }) => (
        <button key={message} class="row" onClick={() => select({ why: String(message) })}>
          <time>{formatVirtualTime(atMs)}</time>
          <span class="wrap">
            {label}{' '}
            {actor !== sender && sender >= 0 && (
              <span class="muted">
                {actor === id ? `from ${trace.actors[sender]?.address}` : `to ${trace.actors[actor]?.address}`}
              </span>
            )}
          </span>
        </button>
      ))}
    </>
  )
}

function JsonFields({ value }: { value: object }) {
  const [entries, more] = usePaging(Object.entries(value), 50)
  return (
    <div>
      {entries.map(([key, item]) => (
        <JsonTree key={key} name={key} value={item} />
      ))}
      {more}
    </div>
  )
}

function JsonTree({ name, value }: { name: string; value: unknown }) {
  const [isOpen, setOpen] = useState(false)
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0)
    return (
      <div class="json">
        {name}: <span class="command">{JSON.stringify(value)}</span>
      </div>
    )
  return (
    <details class="json" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {name} <span class="muted">{'type' in value && typeof value.type === 'string' && value.type}</span>
      </summary>
      {isOpen && <JsonFields value={value} />}
    </details>
  )
}
