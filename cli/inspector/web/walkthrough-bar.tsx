import { useLayoutEffect, useState } from 'preact/hooks'
import { locateSteps, WALKTHROUGHS, type Walkthrough } from '../walkthroughs.ts'
import type { TraceSource } from './sources.ts'
import type { PanelProps } from './state.ts'

/** Offers the walkthroughs, or shows the caption of the current one. */
export function WalkthroughBar({ trace, select, source }: PanelProps & { source: TraceSource }) {
  const [position, setPosition] = useState<{ walkthrough: Walkthrough; index: number }>()
  const [isRunning, setRunning] = useState(false)
  const [error, setError] = useState('')
  useLayoutEffect(() => {
    if (position === undefined) return
    select({ view: 'map', object: undefined, ...locateSteps(position.walkthrough, trace)[position.index] })
  }, [position])
  const start = (walkthrough: Walkthrough) => {
    setRunning(true)
    setError('')
    source
      .send?.({ type: 'walkthrough', walkthrough: WALKTHROUGHS.indexOf(walkthrough) })
      .then(
        () => setPosition({ walkthrough, index: 0 }),
        (failure: Error) => setError(failure.message),
      )
      .finally(() => setRunning(false))
  }
  if (position === undefined)
    return (
      <section class="walkthrough" aria-label="Walkthroughs" aria-busy={isRunning}>
        <b>Walkthroughs</b>
        {WALKTHROUGHS.map((option) => (
          <button disabled={isRunning} onClick={() => start(option)}>
            {option.title}
          </button>
        ))}
        {error && (
          <pre class="banner" role="alert">
            {error}
          </pre>
        )}
      </section>
    )
  const { walkthrough, index } = position
  const { title, steps } = walkthrough
  return (
    <section class="walkthrough started" aria-label="Walkthroughs">
      <div class="grow">
        <small class="muted">
          {title} · {index + 1} of {steps.length}
        </small>
        <p aria-live="polite">{steps[index]?.[1]}</p>
      </div>
      <button disabled={index === 0} onClick={() => setPosition({ walkthrough, index: index - 1 })}>
        Back
      </button>
      <button
        class="primary"
        disabled={index + 1 === steps.length}
        onClick={() => setPosition({ walkthrough, index: index + 1 })}
      >
        Next
      </button>
      <button onClick={() => setPosition(undefined)}>Exit</button>
    </section>
  )
}
