/** The Model view: a model's paths, its statechart and the map of the system that it drives. */

import { isExplainable } from '#inspection/explanations/failure'
import { VERDICT_LABELS } from '#inspection/pictures/verdict-labels'
import { SystemMap, useFlow } from './map-panel.tsx'
import { ModelChart } from './model-chart.tsx'
import { ModelPaths, ModelSteps } from './model-paths.tsx'
import { hasActors, type ModelProps } from './model-state.ts'
import type { PanelProps } from './state.ts'
import { findQuestion, WhyPanel } from './why-panel.tsx'
import { Words } from './words.tsx'

export function ModelPanel(props: ModelProps) {
  const question = findQuestion(props)
  return (
    <>
      <div class="column model-lists">
        <ModelSteps {...props} />
        <ModelPaths {...props} />
      </div>
      <ModelChart {...props} />
      <div class="column model-system">
        {hasActors(props.trace) && <ModelMap {...props} />}
        {question === undefined ? <Failure {...props} /> : <WhyPanel {...props} question={question} />}
      </div>
    </>
  )
}

const ModelMap = (props: PanelProps) => <SystemMap {...props} {...useFlow(props)} isCompact />

/** Returns the column at which a wrapped line continues: after its indentation and a time or a label such as `Because:`. */
const measureIndent = (line: string): number => /^ *([\w ]{1,12}: +|\S+ {2})?/.exec(line)?.[0].length ?? 0

function Failure(props: ModelProps) {
  const { model, trace } = props
  if (model.failure === undefined) return null
  const [message, ...details] = model.failure.flatMap((text) => text.split('\n'))
  const status = trace.modelSteps.at(-1)?.status === 'inconclusive' ? 'inconclusive' : 'failed'
  const failure = trace.markers.find(({ kind }) => kind === 'failure')
  const check = failure?.verdict?.check
  const hasCauses = trace.isCluster && status === 'failed' && check !== undefined && isExplainable(check)
  return (
    <section class="verdict" aria-label="Cause" role="alert" data-status={VERDICT_LABELS[status]} tabIndex={0}>
      <h3 class="wrap">
        <Words text={message ?? ''} />
      </h3>
      {details.map((line) => (
        <pre style={{ '--indent': `${measureIndent(line)}ch` }}>
          <Words text={line} />
        </pre>
      ))}
      {failure && hasCauses && (
        <WhyPanel {...props} question={{ about: 'run', step: failure.step }} revealsRootCause={false} />
      )}
    </section>
  )
}
