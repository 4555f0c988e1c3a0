import type { TestLine } from '../../../runs/types.ts'
import type { FrameProps } from '../frame.tsx'
import { getModelContext } from '../model-state.ts'
import { Words } from '../words.tsx'
import { findFailureMarker } from './entries.ts'

export const SourceLocation = ({ location }: TestLine) => (
  <small class="muted" title={location}>
    {location.split(/[\\/]/).at(-1)}
  </small>
)

/** The error of the run, the line that failed, and what it read. Why has its causes and the faults. */
export function Failure({
  trace,
  config: { model, script },
  shownLine,
}: FrameProps & { shownLine: TestLine | undefined }) {
  const text = model?.failure?.join('\n') ?? findFailureMarker(trace)?.text ?? ''
  const [message = '', ...details] = text.split('\n')
  const line = model?.failedLine ?? script?.find(({ hasFailed }) => hasFailed)
  const context = Object.entries(getModelContext(trace, trace.modelSteps.length - 1))
  return (
    <section class="step-error" aria-label="Failure">
      <b>
        <Words text={message} />
      </b>
      {line && line !== shownLine && (
        <p class="failed-line">
          <SourceLocation {...line} /> <code>{line.source}</code>
        </p>
      )}
      {context.length > 0 && (
        <p>
          <small class="muted">Context</small>
          {context.map(([name, value]) => (
            <code class="clamp">
              {name} = {JSON.stringify(value)}
            </code>
          ))}
        </p>
      )}
      {details.map((detail) => (
        <p>
          <Words text={detail} />
        </p>
      ))}
    </section>
  )
}
