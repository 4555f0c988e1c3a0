import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { selectSequence } from '#inspection/sequence'
import { renderSequenceSvg } from '#runtime/diagrams/sequence'
import { usePaging } from './paged.tsx'
import { formatTime, type PanelProps, showActor } from './state.ts'

const PAGE_SIZE = 60
const WORKLOAD_KEY = /^((deployments|statefulsets|daemonsets)\.apps|(cron)?jobs\.batch|services|nodes)\//

/** The messages around the current step, optionally only those that led to changes of one object. */
export function SequencePanel({ trace, step, selection, select }: PanelProps) {
  const [background, setBackground] = useState(false)
  const object = trace.objects.has(selection.object ?? '') ? selection.object : undefined
  const all = useMemo(
    () => selectSequence(trace, { object, background, limit: Infinity }),
    [trace, trace.steps.length, object, background],
  )
  const current = Math.max(
    0,
    all.messages.findLastIndex((message) => message.step <= step),
  )
  const start = Math.max(0, Math.min(current - (current % (PAGE_SIZE / 2)) - 10, all.messages.length - PAGE_SIZE))
  const messages = all.messages.slice(start, start + PAGE_SIZE)
  const lanes = all.lanes.filter((lane) => messages.some(({ from, to }) => from === lane || to === lane))
  const canvas = useRef<HTMLDivElement>(null)
  useLayoutEffect(
    () => canvas.current?.querySelector('.taken')?.scrollIntoView({ block: 'nearest' }),
    [current, object],
  )
  const explain = (id: number | string | null | undefined) => id && select({ step: String(id), why: String(id) })
  return (
    <>
      <div class="toolbar">
        <select
          aria-label="Object"
          hidden={!trace.isCluster}
          value={object ?? ''}
          onChange={({ currentTarget: { value } }) =>
            select({ object: value || undefined, resource: value.split('/')[0] || undefined })
          }
        >
          <option value="">All objects</option>
          {[...trace.objects.keys()]
            .filter((key) => key === object || WORKLOAD_KEY.test(key))
            .sort()
            .map((key) => (
              <option key={key} value={key}>
                {key.replace('//', '/')}
              </option>
            ))}
        </select>
        <label hidden={!trace.isCluster}>
          <input type="checkbox" onChange={(event) => setBackground(event.currentTarget.checked)} /> Heartbeats and Raft
        </label>
        <span class="muted clip">
          {messages.length > 0 && `${start + 1}–${start + messages.length} of ${all.messages.length}`}
        </span>
        <button aria-label="Previous message" onClick={() => explain(all.messages[current - 1]?.step)}>
          ↑
        </button>
        <button
          aria-label="Next message"
          onClick={() => explain(all.messages.find((message) => message.step > step)?.step)}
        >
          ↓
        </button>
      </div>
      {messages.length === 0 && <p class="empty">No messages match.</p>}
      <div
        ref={canvas}
        class="scroll sequence"
        tabIndex={0}
        onScroll={({ currentTarget }) => currentTarget.style.setProperty('--scroll', `${currentTarget.scrollTop}px`)}
        onClick={(event) => explain((event.target as Element).closest('[data-step]')?.getAttribute('data-step'))}
        dangerouslySetInnerHTML={{ __html: renderSequenceSvg({ lanes, messages, omitted: 0 }, { currentStep: step }) }}
      />
    </>
  )
}

/** The chain of causes of a step, newest first. */
export function WhyPanel({ trace, step, selection, select }: PanelProps) {
  const [showAll, setShowAll] = useState(false)
  const chain = [...trace.walkCauses(Number(selection.why))].map((id) => {
    const { actor = -1, sender = -1, label = '' } = trace.steps[id] ?? {}
    return { id, label, actor: trace.actors[actor], sender: trace.actors[sender] }
  })
  const [causes, more] = usePaging(
    chain.filter(({ actor, sender, label }, i) => {
      const isTimer = actor === sender && label !== chain[i - 1]?.label
      const isBetweenComponents = actor?.component !== sender?.component && actor?.component !== 'load-balancer'
      return showAll || i === 0 || i === chain.length - 1 || isTimer || isBetweenComponents
    }),
    40,
  )
  return (
    <section aria-label="Why">
      <h2>
        Why: latest cause first{' '}
        <button class="link" onClick={() => select({ why: undefined })}>
          Close
        </button>
      </h2>
      <label>
        <input type="checkbox" onChange={(event) => setShowAll(event.currentTarget.checked)} /> Steps within components
      </label>
      {chain.length === 0 && <p class="muted">This happened before the trace started.</p>}
      {causes.map(({ id, label, actor, sender }) => (
        <button
          key={id}
          class="row cause"
          aria-current={id === step}
          onClick={() => select({ step: String(id), ...(actor && showActor(actor.address)) })}
        >
          <span class="wrap">
            {label}
            <br />
            <span class="muted">
              {formatTime(trace.getTimeMs(id))} ·{' '}
              {sender && sender.component !== actor?.component
                ? `${sender.component} → ${actor?.component}`
                : actor?.address}
            </span>
          </span>
        </button>
      ))}
      {more}
    </section>
  )
}
