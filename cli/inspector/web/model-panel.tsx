/** The view of a failed model test: the model's statechart, with the failing path. */
import type { InspectorPageConfig } from '../protocol.ts'
import type { PanelProps } from './state.ts'
import { StatechartView } from './statechart-view.tsx'

/** Returns the view if the report has a model. */
export function listModelViews({ model }: InspectorPageConfig) {
  return model === undefined ? [] : [['model', 'Model', ModelPanel] as const]
}

const ModelPanel = ({ model, ...props }: PanelProps & { model: InspectorPageConfig['model'] }) =>
  model ? (
    <>
      <div class="toolbar muted">The failing path is highlighted, with the state that the cluster did not match.</div>
      <StatechartView {...props} {...model} />
    </>
  ) : null
