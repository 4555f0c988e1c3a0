import { type FrameProps, Pane } from '../frame.tsx'
import { hasActors } from '../model-state.ts'
import { ManifestPanel } from './manifest-panel.tsx'
import { SystemMap } from './map/map-panel.tsx'
import { ObjectsPanel } from './objects-panel.tsx'
import { SequencePanel } from './sequence-panel.tsx'

/** The first tab is the default. */
function listTabs({ trace, live }: FrameProps): string[] {
  if (!hasActors(trace)) return []
  if (!trace.isCluster) return ['sequence', 'map']
  return ['map', 'sequence', 'objects', ...(live ? ['manifests'] : [])]
}

export function StagePane(props: FrameProps) {
  const { trace, selection, select, live } = props
  const tabs = listTabs(props)
  const tab = tabs.find((id) => id === selection.view) ?? tabs[0] ?? ''
  const isObjectUnknown = selection.object !== undefined && !trace.objects.has(selection.object)
  return (
    <Pane name="Stage" tabs={tabs} tab={tab} onTab={(view) => select({ view })}>
      {isObjectUnknown && tab !== 'objects' && <p class="banner">This run has no object {selection.object}.</p>}
      {tabs.length === 0 && <p class="empty">This run has no cluster or simulation to show.</p>}
      {tab === 'map' && <SystemMap {...props} />}
      {tab === 'sequence' && <SequencePanel {...props} />}
      {tab === 'objects' && <ObjectsPanel {...props} />}
      {live && <ManifestPanel {...props} source={live.source} isOpen={tab === 'manifests'} />}
    </Pane>
  )
}
