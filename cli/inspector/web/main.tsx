/** The inspector's entry point and page layout. */

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { FaultMenu } from '#inspection/live-session'
import { ClusterTrace } from '#inspection/trace'
import type { InspectorPageConfig, InspectorSelection } from '../protocol.ts'
import { ActorPanel } from './actor-panel.tsx'
import { ActorTree } from './actor-tree.tsx'
import { ClusterMap } from './cluster-map.tsx'
import { Controls, Walkthroughs } from './controls.tsx'
import { FindingsPanel } from './findings-panel.tsx'
import { listModelViews } from './model-panel.tsx'
import { ObjectsPanel } from './objects-panel.tsx'
import { SequencePanel, WhyPanel } from './sequence-panel.tsx'
import { createSource, type TraceSource } from './sources.ts'
import { useSelection } from './state.ts'
import { StatechartGallery } from './statechart-view.tsx'
import { Timeline } from './timeline.tsx'

const VIEWS = [
  ['cluster', 'Cluster', ClusterMap],
  ['actor', 'Actor', ActorPanel],
  ['objects', 'Objects', ObjectsPanel],
  ['sequence', 'Sequence', SequencePanel],
  ['statecharts', 'Statecharts', StatechartGallery],
] as const
/** A trace without Kubernetes has no nodes, pods or objects to show. */
const SIMULATION_VIEWS = [
  ['sequence', 'Sequence', SequencePanel],
  ['actor', 'Actor', ActorPanel],
  ['statecharts', 'Statecharts', StatechartGallery],
] as const

function App({ config, source }: { config: InspectorPageConfig; source: TraceSource }) {
  const [selection, setSelection] = useSelection()
  const [faults, setFaults] = useState<FaultMenu>()
  const [{ trace, speed }, setData] = useState<{ trace?: ClusterTrace; speed?: number | undefined }>({})
  const [error, setError] = useState('')
  const select = (changes: InspectorSelection) => setSelection((current) => ({ ...current, ...changes }))
  useEffect(() => {
    let current = new ClusterTrace()
    source
      .connect((update) => {
        for (const chunk of update.chunks) {
          if (chunk.firstStep === 0 && current.steps.length > 0) {
            current = new ClusterTrace()
            select({ step: undefined, why: undefined })
          }
          current.append(chunk)
        }
        if (update.selection) setSelection(update.selection)
        const hasSteps = update.chunks.some(({ steps }) => steps.length > 0)
        setFaults((menu) => (JSON.stringify(menu) === JSON.stringify(update.faults) ? menu : update.faults))
        setData((data) => (hasSteps || data.speed !== update.speed ? { trace: current, speed: update.speed } : data))
      })
      .catch((failure: Error) => setError(failure.message))
  }, [])
  if (trace === undefined)
    return (
      <p class="empty" role={error ? 'alert' : 'status'}>
        {error || 'Loading…'}
      </p>
    )

  const failure = trace.markers.find(({ kind }) => kind === 'failure')
  const requested = /^\d+$/.test(selection.step ?? '') ? Number(selection.step) : (failure?.step ?? Infinity)
  const props = { trace, step: Math.min(requested, trace.steps.length - 1), selection, select, model: config.model }
  const views = [...listModelViews(config), ...(trace.isCluster ? VIEWS : SIMULATION_VIEWS)]
  const [view, , Panel] = views.find(([id]) => id === selection.view) ?? (views[0] as (typeof views)[number])
  const { check } = config
  const showsFindings = check !== undefined && view !== selection.view
  const header = (
    <header>
      <h1>kube-orrery</h1>
      <nav aria-label="Views">
        {check && (
          <button aria-current={showsFindings} onClick={() => select({ view: 'findings' })}>
            Findings
          </button>
        )}
        {views.map(([id, label]) => (
          <button aria-current={id === view && !showsFindings} onClick={() => select({ view: id, focus: undefined })}>
            {label}
          </button>
        ))}
      </nav>
      <span class="muted clip">
        {config.title} · seed {trace.seed}
      </span>
      <span class="badge">{config.source}</span>
    </header>
  )
  if (showsFindings)
    return (
      <>
        {header}
        <FindingsPanel {...props} check={check} />
      </>
    )
  return (
    <>
      {header}
      {(error || failure) && (
        <pre class="banner" role="alert">
          {error || failure?.text}
        </pre>
      )}
      <div class="workspace">
        <ActorTree {...props} />
        <main>
          <Panel {...props} />
        </main>
        <aside class="side">
          {config.source === 'playground' && <Walkthroughs source={source} />}
          {selection.why !== undefined && <WhyPanel {...props} />}
          {source.send && <Controls {...props} source={source} speed={speed} faults={faults} />}
        </aside>
      </div>
      <Timeline {...props} isLive={source.send !== undefined} />
    </>
  )
}

const root = document.getElementById('app') as HTMLElement
const config = JSON.parse(root.dataset.config ?? '{}') as InspectorPageConfig
root.replaceChildren()
render(<App config={config} source={createSource(config)} />, root)
