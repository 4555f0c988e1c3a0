import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { listChanges } from '#inspection/changes/changes'
import { type ClusterTrace, findLastAtMost } from '#inspection/trace'
import { formatTime, type PanelProps } from './state.ts'

const RATES_PER_SECOND = [1, 2, 5, 20, 60]
const SLIDER_MARKS = new Set(['command', 'fault', 'failure'])
const MARK_POSITIONS = 400

/** Lists the steps at which playback stops, with what happened at each. Both ends of the trace are among them. */
function listStops(trace: ClusterTrace): { readonly step: number; readonly text: string }[] {
  const texts = new Map([0, trace.steps.length - 1].map((step) => [step, '']))
  for (const { step, kind, text } of trace.markers) if (kind === 'failure' || kind === 'note') texts.set(step, text)
  for (const { step, sentence, isBackground } of listChanges(trace)) if (!isBackground) texts.set(step, sentence)
  return [...texts].map(([step, text]) => ({ step, text })).sort((a, b) => a.step - b.step)
}

/** Steps and plays by change or by message. The slider gives each of them the same width, so it has no empty parts. */
export function Playback({ trace, step, selection, select, isLive }: PanelProps & { isLive: boolean }) {
  const [isPlaying, setPlaying] = useState(false)
  const [rate, setRate] = useState(2)
  const last = trace.steps.length - 1
  const unit = selection.by === 'message' || !trace.isCluster ? 'message' : 'change'
  const stops = useMemo(() => (unit === 'change' ? listStops(trace) : undefined), [trace, last, unit])
  const toPosition = (target: number) => (stops ? findLastAtMost(stops, target, (stop) => stop.step) : target)
  const toStep = (position: number) => (stops ? (stops[position]?.step ?? last) : Math.min(last, position))
  const position = toPosition(step)
  const seek = (target: number) => select({ step: String(target), why: undefined })
  const stepBack = () => seek(toStep(toPosition(Math.max(0, step - 1))))
  const stepForward = () => seek(toStep(position + 1))
  useEffect(() => {
    if (!isPlaying) return undefined
    if (step === last) return void setPlaying(false)
    const timer = setTimeout(stepForward, 1_000 / rate)
    return () => clearTimeout(timer)
  }, [isPlaying, rate, step, unit])
  const togglePlayback = () => {
    if (!isPlaying && step === last) seek(0)
    setPlaying(!isPlaying)
  }
  const marks = trace.markers.filter(({ kind }) => SLIDER_MARKS.has(kind))
  useShortcuts({
    ArrowLeft: stepBack,
    ArrowRight: stepForward,
    '[': () => seek(marks.findLast((mark) => mark.step < step)?.step ?? 0),
    ']': () => seek(marks.find((mark) => mark.step > step)?.step ?? last),
    k: togglePlayback,
    '/': () => document.querySelector<HTMLElement>('[type=search]')?.focus(),
  })
  const { actor = -1, label } = trace.steps[step] ?? {}
  const text = stops?.[position]?.text.split('\n')[0] ?? `${trace.actors[actor]?.address ?? ''} ${label}`
  const toPercent = (target: number) =>
    (100 * Math.round((MARK_POSITIONS * toPosition(target)) / (toPosition(last) || 1))) / MARK_POSITIONS
  const ticks = new Map(marks.map((mark) => [`${mark.kind} ${toPercent(mark.step)}`, mark]))
  return (
    <footer aria-label="Playback">
      <button aria-label="Step back" title={`Previous ${unit} (←)`} onClick={stepBack}>
        ‹
      </button>
      <button class="primary" title="Play or pause (k)" onClick={togglePlayback}>
        {isPlaying ? 'Pause' : 'Play'}
      </button>
      <button aria-label="Step forward" title={`Next ${unit} (→)`} onClick={stepForward}>
        ›
      </button>
      <select
        aria-label="Step by"
        hidden={!trace.isCluster}
        value={unit}
        onChange={(event) => select({ by: event.currentTarget.value })}
      >
        <option value="change">by change</option>
        <option value="message">by message</option>
      </select>
      <select aria-label="Playback rate" value={rate} onChange={(event) => setRate(Number(event.currentTarget.value))}>
        {RATES_PER_SECOND.map((option) => (
          <option value={option}>{option}/s</option>
        ))}
      </select>
      <b role="timer">{formatTime(trace.getTimeMs(step))}</b>
      <div class="scrubber">
        <output class="clip" title={text}>
          {text}
        </output>
        {[...ticks].map(([key, mark]) => (
          <i key={key} class={mark.kind} style={{ left: `${toPercent(mark.step)}%` }} />
        ))}
        <input
          type="range"
          aria-label="Position"
          aria-valuetext={formatTime(trace.getTimeMs(step))}
          max={toPosition(last)}
          value={position}
          onInput={(event) => seek(toStep(Number(event.currentTarget.value)))}
        />
      </div>
      {isLive && (
        <button aria-pressed={selection.step === undefined} onClick={() => select({ step: undefined })}>
          Follow live
        </button>
      )}
    </footer>
  )
}

function useShortcuts(actions: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent) => {
      const action = actions[event.key]
      if (!action || event.ctrlKey || event.metaKey || event.altKey) return
      if ((event.target as Element).matches('input:not([type=range]), textarea, select')) return
      event.preventDefault()
      action()
    }
    addEventListener('keydown', listener)
    return () => removeEventListener('keydown', listener)
  })
}
