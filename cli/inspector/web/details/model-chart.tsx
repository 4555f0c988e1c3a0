/** A model's statechart at the time cursor, with the events that can be taken next. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { formatRoundedDuration } from '#actor-model/options/duration'
import type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import type { Point } from '#runtime/diagrams/svg'
import type { TracedModelStep } from '#runtime/inspection/trace/trace'
import type { EnabledModelEvent } from '../../../testing/runs/types.ts'
import { findModelStepIndex, goBack, hasActors, type ModelProps, type ModelRunner } from '../model-state.ts'
import { MarkIcon } from '../steps/model-paths.tsx'
import { StatechartView } from './statechart-view.tsx'

interface EventChoice {
  readonly events: readonly EnabledModelEvent[]
  /** The position of the click in the window. */
  readonly at: Point
}

const takeEvent = (runner: ModelRunner, { name, sample, label }: EnabledModelEvent): void =>
  runner.run({ type: 'take-event', name, sample }, `Running ${label}`)

function createOverlay({ model, trace }: ModelProps, current: TracedModelStep | undefined): StatechartOverlay {
  const { coveredStates = [], coveredTransitions = [], failedStates = [] } = model.overlay
  const passed = trace.modelSteps.filter(({ status }) => status === 'passed')
  const failed = trace.modelSteps.find(({ status }) => status === 'failed')
  return {
    activeStates: current?.states ?? [],
    takenTransitions: current?.transitions ?? [],
    coveredStates: [...coveredStates, ...passed.flatMap(({ states }) => states)],
    coveredTransitions: [...coveredTransitions, ...passed.flatMap(({ transitions }) => transitions)],
    failedStates,
    failedTransitions: failed?.transitions ?? [],
  }
}

/** Says whether the system has caught up with the model at the time cursor. */
function describeProgress({ trace, step }: ModelProps, current: TracedModelStep): string {
  const { status, startMs, reachedAtMs } = current
  const isAtEnd = step === trace.steps.length - 1 || trace.modelSteps.some((next) => next.step === step + 1)
  if (isAtEnd && status !== 'passed') return status
  if (!hasActors(trace)) return ''
  if (reachedAtMs === undefined) return status === 'passed' ? '' : 'expected'
  if (!isAtEnd && trace.getTimeMs(step) < reachedAtMs) return 'not reached yet'
  return reachedAtMs > startMs ? `reached after ${formatRoundedDuration(reachedAtMs - startMs)}` : 'reached at once'
}

export function ModelChart(props: ModelProps) {
  const { trace, model, runner } = props
  const [choice, setChoice] = useState<EventChoice>()
  const index = findModelStepIndex(props)
  const current = trace.modelSteps[index]
  const isBusy = runner?.activity !== undefined
  const canTakeEvent = !isBusy && index === trace.modelSteps.length - 1
  const enabled = canTakeEvent ? (model.enabledEvents ?? []) : []
  const clickArrow = (ids: readonly number[], at: Point) => {
    const events = enabled.filter(({ transitions }) => transitions.some((id) => ids.includes(id)))
    if (events.length > 1) setChoice({ events, at })
    else if (runner && events[0]) takeEvent(runner, events[0])
  }
  const heading = (
    <span class="clip" role="status" title={current?.state}>
      {isBusy && `${runner.activity}…`}
      {!isBusy && current && (
        <>
          {model.statechart.id}: <span class={current.status === 'failed' ? 'bad' : 'pending'}>{current.state}</span>{' '}
          <small class="muted">{describeProgress(props, current)}</small>
        </>
      )}
    </span>
  )
  return (
    <section class="column model-chart" aria-label="Model" aria-busy={isBusy}>
      {runner && <NextEvents {...props} runner={runner} index={index} />}
      <StatechartView
        {...props}
        heading={heading}
        opensAs="full"
        statechart={model.statechart}
        overlay={createOverlay(props, current)}
        enabledTransitions={enabled.flatMap(({ transitions }) => transitions)}
        onArrowClick={clickArrow}
      />
      {runner && choice && <EventMenu {...choice} runner={runner} onClose={() => setChoice(undefined)} />}
      <ul class="legend" aria-label="Legend">
        {(['active', 'covered', 'failed'] as const).map((mark) => (
          <li>
            <MarkIcon mark={mark} /> {mark}
          </li>
        ))}
        <li>
          <i class="icon blank" /> not covered
        </li>
        {runner && (
          <li>
            <span class="model-event">event</span> click to run
          </li>
        )}
      </ul>
    </section>
  )
}

const EventButton = ({ event, runner }: { event: EnabledModelEvent; runner: ModelRunner }) => (
  <button
    class="model-event"
    title={event.label}
    aria-disabled={runner.activity !== undefined}
    onClick={() => takeEvent(runner, event)}
  >
    {event.label}
  </button>
)

function NextEvents({ trace, model, runner, index }: ModelProps & { runner: ModelRunner; index: number }) {
  const { enabledEvents = [] } = model
  const isLast = index === trace.modelSteps.length - 1
  const isDeadEnd = isLast && enabledEvents.length === 0
  const isBusy = runner.activity !== undefined
  return (
    <section class="next-events" aria-label="Next event">
      <span class="muted">{isDeadEnd ? 'No event can follow this step.' : 'Next event'}</span>
      {isLast && enabledEvents.map((event) => <EventButton event={event} runner={runner} />)}
      {isDeadEnd && index > 0 && (
        <button aria-disabled={isBusy} onClick={() => goBack(runner, index - 1)}>
          Go back one step
        </button>
      )}
      {!isLast && (
        <>
          <span class="wrap">{trace.modelSteps[index + 1]?.event}</span>
          <button aria-disabled={isBusy} onClick={() => goBack(runner, index)}>
            Go back to choose another event
          </button>
        </>
      )}
    </section>
  )
}

/** Offers the events of an arrow that stands for several of them, or for several payloads. */
function EventMenu({ events, at, runner, onClose }: EventChoice & { runner: ModelRunner; onClose: () => void }) {
  const menu = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    menu.current?.showPopover()
    menu.current?.querySelector('button')?.focus()
  }, [at])
  return (
    <div
      ref={menu}
      class="event-menu"
      popover="auto"
      style={{ '--x': `${at.x}px`, '--y': `${at.y}px` }}
      onClick={onClose}
    >
      {events.map((event) => (
        <EventButton event={event} runner={runner} />
      ))}
    </div>
  )
}
