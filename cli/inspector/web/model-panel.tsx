/** The view of a failed model test: the model's statechart, with the failing path. */
import type { ModelSummary } from '../protocol.ts'
import type { PanelProps } from './state.ts'
import { StatechartView } from './statechart-view.tsx'

export const ModelPanel = (props: PanelProps & ModelSummary) => (
  <>
    <div class="toolbar muted model-note">
      The failing path is highlighted, with the state that the cluster did not match.
    </div>
    <StatechartView {...props} />
  </>
)
