/**
 * Shows why the selected object is in its state, or why the selected component or actor did the work in its chart. An
 * expandable list has the underlying messages.
 */

import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { listChanges } from '#runtime/inspection/changes/changes'
import type { Explanation } from '#runtime/inspection/changes/types'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { type FaultFact, listFaultsAt } from '#runtime/inspection/explanations/faults'
import { shortenGeneratedNames } from '#runtime/inspection/pictures/rows/names'
import { getComponentStatus } from '#runtime/inspection/summaries/component-status'
import { explainActorWork, explainComponentWork, explainIfUnhealthy } from '#runtime/inspection/summaries/explain-work'
import { explainRun, explainStep } from '#runtime/inspection/summaries/summary'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import type { InspectorSelection } from '../../protocol.ts'
import { type FrameProps, observeSize, reveal } from '../frame.tsx'
import { usePaging } from '../paged.tsx'
import { getTimeColumnStyle, type PanelProps, showActor, showObject } from '../state.ts'
import { findFailureMarker } from '../steps/entries.ts'
import { readFailure } from '../steps/failure.tsx'
import { Words } from '../words.tsx'
import { RouteTargets } from './route-targets.tsx'
import type { Subject } from './subject.ts'

type Question =
  | { readonly about: 'run'; readonly change: number }
  | { readonly about: 'step'; readonly step: number; readonly change: number }
  | { readonly about: 'object'; readonly reference: string }
  | { readonly about: 'component' | 'actor'; readonly address: string }

type WhyProps = FrameProps & { readonly subject: Subject | undefined }

/** Returns the id of the change that was selected before the user began to click through the answer. */
const getAskedChange = ({ askedAt, askedChange, change }: InspectorSelection): string | undefined =>
  askedAt === undefined ? change : askedChange

function findQuestion({ trace, step, subject, selection }: WhyProps): Question {
  const { why, object, change, actor, component, askedAt } = selection
  if (why !== undefined) return { about: 'step', step: Number(why), change: Number(change) }
  if (object !== undefined && trace.objects.has(object)) return { about: 'object', reference: object }
  const selected = component ?? (actor && subject?.address)
  // An actor that has not started yet has no state to explain.
  if (selected && getComponentStatus(trace, selected, Number(askedAt ?? step)).actor >= 0)
    return { about: component === undefined ? 'actor' : 'component', address: selected }
  return trace.isCluster
    ? { about: 'run', change: Number(getAskedChange(selection)) }
    : { about: 'step', step, change: -1 }
}

function explain({ trace, subject }: WhyProps, question: Question, step: number): Explanation | undefined {
  if (!trace.isCluster) return undefined
  if (question.about === 'object') return explainObject(trace, question.reference, step)
  if (question.about === 'component') return explainComponentWork(trace, question.address, step)
  if (question.about === 'actor') return explainActorWork(trace, question.address, step)
  // A command has no cause, so a question about one is answered by what became of it.
  if (question.about === 'step' && listChanges(trace)[question.change]?.kind !== 'command')
    return explainStep(trace, question.step, question.change)
  const preferred = question.about === 'run' ? question.change : undefined
  return explainRun(trace, step, preferred) ?? (subject && explainIfUnhealthy(trace, subject.address, step))
}

type WhyPanelProps = WhyProps & { readonly hasWholePane: boolean }

/** The lines of an explanation. If they do not fit, a link gives them the whole pane. */
function Lines({ hasWholePane, select, children }: WhyPanelProps & { readonly children: ComponentChildren }) {
  const list = useRef<HTMLDivElement>(null)
  const [isCutOff, setCutOff] = useState(false)
  const measure = () => setCutOff(list.current !== null && list.current.scrollHeight > list.current.clientHeight + 1)
  useLayoutEffect(measure)
  useLayoutEffect(() => observeSize(list.current as Element, measure), [])
  return (
    <>
      <div ref={list} class="scroll">
        {children}
      </div>
      {isCutOff && !hasWholePane && (
        <button class="link show-all" onClick={() => select({ details: 'explanation' })}>
          Show the whole explanation
        </button>
      )}
    </>
  )
}

/** Scrolls to the last line of an explanation, and a little further if the top edge would cut through a line. */
function showLastLines(list: HTMLElement): void {
  list.style.removeProperty('--scroll-end')
  const lines = [...list.querySelectorAll(':scope > :is(.row, .blocker)')]
  reveal(lines.at(-1))
  const { top } = list.getBoundingClientRect()
  const firstWhole = [...list.children].find((child) => child.getBoundingClientRect().top >= top - 1)
  if (list.scrollTop === 0 || firstWhole === undefined) return
  const scrollTop = list.scrollTop + firstWhole.getBoundingClientRect().top - top
  list.style.setProperty('--scroll-end', `${scrollTop + list.clientHeight}px`)
  list.scrollTop = scrollTop
}

export function WhyPanel(props: WhyPanelProps) {
  const { trace, step, selection, select } = props
  const question = findQuestion(props)
  const askedAt = Number(selection.askedAt ?? step)
  const explanation = useMemo(
    () => explain(props, question, askedAt),
    [trace, props.subject?.address, JSON.stringify(question), askedAt],
  )
  const { lines = [] } = explanation ?? {}
  const faults = listFaultsAt(trace, question.about === 'step' ? question.step : askedAt)
  const changes = trace.isCluster ? listChanges(trace) : []
  const links = lines.flatMap(({ change = -1 }) => changes[change] ?? [])
  const result = links.at(-1)
  const lastMessage =
    question.about === 'step' ? findLastMessage(props, question.step) : (result?.revision?.cause ?? result?.step)
  const object =
    question.about === 'object' ? question.reference : links.findLast(({ key }) => trace.objects.has(key))?.key
  const hasFault = links.some(({ kind }) => kind === 'fault')
  const obstacles = question.about === 'run' ? listObstacles(props, askedAt, lines) : []
  const panel = useRef<HTMLElement>(null)
  // The answer is in the last line, so a list that does not fit shows its end.
  useLayoutEffect(() => {
    const list = panel.current?.querySelector('.scroll') as HTMLElement
    return observeSize(list, () => showLastLines(list))
  }, [explanation?.question, lines.length, lines.at(-1)?.text, obstacles.length])
  // `askedAt` keeps the explanation unchanged while the user clicks through its steps.
  const visit = (target: number, more?: InspectorSelection) =>
    select({ ...more, step: String(target), askedAt: String(askedAt), askedChange: getAskedChange(selection) })
  return (
    <section
      ref={panel}
      class="column why"
      aria-label="Why"
      style={getTimeColumnStyle([...lines, ...faults].map(({ atMs }) => atMs))}
    >
      <h3>
        <span class="wrap">
          <Words trace={trace} text={explanation?.question ?? 'Why'} />
        </span>
        {object && trace.objects.has(object) && selection.view !== 'objects' && (
          <button class="link" onClick={() => select(showObject(object))}>
            Show object
          </button>
        )}
        {selection.why !== undefined && (
          <button class="link" onClick={() => select({ why: undefined })}>
            Close
          </button>
        )}
      </h3>
      <FullName {...props} />
      <Lines {...props}>
        {lines.map(({ atMs, step: target, text, isContext, change = -1 }) => {
          const { kind = '', isFailure } = changes[change] ?? {}
          const isBlocker = !hasFault && !isContext && (change < 0 || (kind === 'action' && isFailure))
          return (
            <button
              class="row"
              aria-current={target === step && change >= 0}
              onClick={() => visit(target, { change: String(change) })}
            >
              <time>{formatSimulatedTime(atMs)}</time>
              <span class={`wrap cause ${kind === 'fault' || isBlocker ? 'root-cause' : ''}`}>
                <Words trace={trace} text={text} isCommand={kind === 'command'} />
              </span>
            </button>
          )
        })}
        {obstacles.map((obstacle) => (
          <Obstacle trace={trace} {...obstacle} />
        ))}
        {lastMessage === undefined && lines.length + obstacles.length + faults.length === 0 && (
          <p class="muted">Select a component or a pod to see how it got into its state.</p>
        )}
        {lastMessage !== undefined && (
          <Messages
            {...props}
            last={lastMessage}
            isOpenAtFirst={explanation === undefined}
            onVisit={(target, actor) => visit(target, { ...(actor && showActor(actor)), why: String(lastMessage) })}
          />
        )}
      </Lines>
      <RouteTargets {...props} />
      {faults.length > 0 && <Faults trace={trace} faults={faults} visit={visit} />}
    </section>
  )
}

/** Gives the real name of the selected object, if the panes show a short one. */
function FullName({ trace, selection }: PanelProps) {
  const fullName = selection.object?.split('/')[2] ?? ''
  const shortName = shortenGeneratedNames(trace, fullName)
  if (shortName === fullName) return null
  return (
    <p class="full-name wrap">
      {shortName} is {fullName}
    </p>
  )
}

interface FaultsProps extends Pick<PanelProps, 'trace'> {
  readonly faults: readonly FaultFact[]
  readonly visit: (step: number) => void
}

const Faults = ({ trace, faults, visit }: FaultsProps) => (
  <section class="scroll fault-facts" aria-label="Faults at this time">
    <h4>Faults</h4>
    {faults.map(({ text, step: target, atMs, endedAtMs }) => (
      <button class="row" onClick={() => visit(target)}>
        <time>{formatSimulatedTime(atMs)}</time>
        <span class="wrap">
          <Words trace={trace} text={text} />{' '}
          {endedAtMs === undefined ? (
            <span class="bad">in effect</span>
          ) : (
            <span class="muted">ended at {formatSimulatedTime(endedAtMs)}</span>
          )}
        </span>
      </button>
    ))}
  </section>
)

const Obstacle = ({
  trace,
  label,
  texts,
}: {
  trace: ClusterTrace
  label: string | undefined
  texts: readonly string[]
}) => (
  <>
    <h4>{label}</h4>
    {texts.map((text) => (
      <div class="blocker wrap">
        <Words trace={trace} text={text} />
      </div>
    ))}
  </>
)

/** Lists what stood in the way of a failed test, as far as the explanation does not say so already. */
function listObstacles(props: FrameProps, step: number, shown: Explanation['lines']) {
  const { trace } = props
  if (step !== (findFailureMarker(trace)?.step ?? trace.steps.length - 1)) return []
  const isNew = (line: string): boolean => !shown.some(({ text }) => text === line)
  return readFailure(props)
    .obstacles.map(({ label, lines }) => ({ label, texts: lines.filter(isNew) }))
    .filter(({ texts }) => texts.length > 0)
}

/** A simulation's trace may end with a verdict or with idle time. Neither has causes, so its last message is shown. */
function findLastMessage({ trace }: PanelProps, step: number): number {
  if (trace.isCluster || step < trace.steps.length - 1) return step
  return trace.steps.findLastIndex(({ actor, sender }) => actor >= 0 || sender >= 0)
}

interface MessagesProps extends PanelProps {
  readonly last: number
  readonly isOpenAtFirst: boolean
  readonly onVisit: (step: number, actor: string) => void
}

/** The chain of messages that ends in a step, newest first. */
function Messages({ trace, step, last, isOpenAtFirst, onVisit }: MessagesProps) {
  const [isOpen, setOpen] = useState(isOpenAtFirst)
  const [showsAll, setShowsAll] = useState(false)
  const chain = (isOpen ? [...trace.walkCauses(last)] : []).map((id) => {
    const { actor = -1, sender = -1, label = '' } = trace.steps[id] ?? {}
    return { id, label, actor: trace.actors[actor], sender: trace.actors[sender] }
  })
  const [messages, more] = usePaging(
    chain.filter(({ actor, sender, label }, i) => {
      const isTimer = actor === sender && label !== chain[i - 1]?.label
      const isBetweenComponents = actor?.component !== sender?.component && actor?.component !== 'load-balancer'
      return showsAll || i === 0 || i === chain.length - 1 || isTimer || isBetweenComponents
    }),
    40,
  )
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Messages, latest first</summary>
      <label>
        <input type="checkbox" onChange={(event) => setShowsAll(event.currentTarget.checked)} /> Steps within components
      </label>
      {chain.length === 0 && isOpen && <p class="muted">This happened before the trace started.</p>}
      {messages.map(({ id, label, actor, sender }) => (
        <button key={id} class="row" aria-current={id === step} onClick={() => onVisit(id, actor?.address ?? '')}>
          <time>{formatSimulatedTime(trace.getTimeMs(id))}</time>
          <span class="wrap">
            <Words trace={trace} text={label} />{' '}
            <span class="muted">
              {sender && sender.component !== actor?.component
                ? `${sender.component} → ${actor?.component ?? trace.getDetails(id).undeliveredTo}`
                : actor?.address}
            </span>
          </span>
        </button>
      ))}
      {more}
    </details>
  )
}
