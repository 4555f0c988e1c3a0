/** The top of the map: the user's workloads and Services, what they call, and where requests fail. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { FAILURE_WINDOW_MS } from '#inspection/application/application'
import type { Application, ApplicationNode } from '#inspection/application/types'
import { type Point, renderArrow, type Size } from '#runtime/diagrams/svg'
import { type ApplicationLayout, getEdgeId, layoutApplication } from './application-layout.ts'
import { usePaging } from './paged.tsx'
import type { PanelProps } from './state.ts'
import { Words } from './words.tsx'

type ApplicationProps = PanelProps & { readonly application: Application }

interface GraphProps extends ApplicationProps {
  /** Asks for a panel in which the whole graph is visible. */
  readonly onWidth: (widthPx: number) => void
}

const MAX_UNCONNECTED_BOXES = 30
/** The horizontal padding of `.application-boxes`, and room for a vertical scroll bar. */
const MARGIN_PX = 44
const MIN_CHART_WIDTH_PX = 320
/** The rest of the panel's height is for the cluster. */
const GRAPH_HEIGHT_SHARE = 0.5
const HEALTH_CLASSES = { ready: 'good', unready: 'pending', failed: 'bad' }

const listNamespaces = ({ nodes }: Application) => [...new Set(nodes.flatMap(({ namespace }) => namespace || []))]

export function ApplicationMap({ isOpenAtFirst, ...props }: GraphProps & { isOpenAtFirst: boolean }) {
  const { application, select } = props
  const { nodes, edges, failures } = application
  const [isOpen, setOpen] = useState(isOpenAtFirst)
  const connected = new Set(edges.flatMap(({ from, to }) => [from, to]))
  const [unconnected, more] = usePaging(
    nodes.filter(({ key }) => !connected.has(key)),
    MAX_UNCONNECTED_BOXES,
  )
  if (nodes.length + failures.length === 0) return null
  return (
    <section class="column application" aria-label="Application">
      <div class="application-heading">
        <h2>Application</h2>
        <span class="muted clip">{listNamespaces(application).join(', ')}</span>
        {isOpen && edges.some(({ kind }) => kind === 'call') && <span class="muted">── calls</span>}
        {isOpen && edges.some(({ kind }) => kind === 'route') && <span class="muted">···· routes to</span>}
        <button class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide' : 'Show'}
        </button>
      </div>
      {isOpen && (
        <div class="application-boxes" tabIndex={0}>
          {edges.length > 0 && <Graph {...props} nodes={nodes.filter(({ key }) => connected.has(key))} />}
          {unconnected.map((node) => (
            <NodeBox key={node.key} {...props} node={node} />
          ))}
          {more}
        </div>
      )}
      {failures.map(({ count, step, reason }) => (
        <button class="link wrap failed-requests" onClick={() => select({ why: String(step) })}>
          <b class="bad">
            {count} {count === 1 ? 'request' : 'requests'} failed in the last {FAILURE_WINDOW_MS / 1_000}s:
          </b>{' '}
          <Words text={reason} />
        </button>
      ))}
    </section>
  )
}

/** Returns the room for a graph. The panel may grow at the cost of the statechart beside it. */
function measureRoom(panel: Element): Size {
  const chart = panel.parentElement?.querySelector('.active-chart')
  const sparePx = chart ? chart.getBoundingClientRect().width - MIN_CHART_WIDTH_PX : 0
  const { width, height } = panel.getBoundingClientRect()
  return { width: Math.round(width + sparePx) - MARGIN_PX, height: Math.round(height * GRAPH_HEIGHT_SHARE) }
}

function Graph({ nodes, onWidth, ...props }: GraphProps & { nodes: readonly ApplicationNode[] }) {
  const { edges, failures } = props.application
  const graph = useRef<HTMLDivElement>(null)
  const requested = useRef('')
  const [layout, setLayout] = useState<ApplicationLayout>()
  const [room, setRoom] = useState<Size>()
  useLayoutEffect(() => {
    const panel = graph.current?.closest('.map-panel') as Element
    const observer = new ResizeObserver(() => setRoom(measureRoom(panel)))
    // A panel that has grown keeps its width while the window shrinks.
    for (const element of [panel, panel.closest('.workspace') as Element]) observer.observe(element)
    return () => {
      observer.disconnect()
      onWidth(0)
    }
  }, [])
  // The boxes are measured after each render, but are placed again only if a size or an arrow has changed.
  useLayoutEffect(() => {
    if (room === undefined) return
    const boxes = [...(graph.current?.querySelectorAll<HTMLElement>('.app-box') ?? [])].map((box) => ({
      id: box.dataset.key ?? '',
      width: box.offsetWidth,
      height: box.offsetHeight,
    }))
    const request = JSON.stringify([boxes, edges.map(getEdgeId), room])
    if (request === requested.current) return
    requested.current = request
    void layoutApplication(boxes, edges, room).then((result) => {
      if (request !== requested.current || graph.current === null) return
      setLayout(result)
      onWidth(Math.min(Math.ceil(result.width), room.width) + MARGIN_PX)
    })
  })
  useLayoutEffect(() => {
    graph.current?.querySelector('.app-box.failing')?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
  }, [layout, failures[0]?.key])
  return (
    <div ref={graph} class="app-graph" style={{ width: `${layout?.width ?? 0}px`, height: `${layout?.height ?? 0}px` }}>
      <svg aria-hidden="true">
        {edges.map((edge) => (
          <g
            class={`app-edge ${edge.kind} ${edge.isFailing ? 'failing' : ''}`}
            dangerouslySetInnerHTML={{ __html: renderArrow(layout?.arrows.get(getEdgeId(edge)) ?? []) }}
          />
        ))}
      </svg>
      {nodes.map((node) => (
        <NodeBox key={node.key} {...props} node={node} position={layout?.positions.get(node.key)} />
      ))}
    </div>
  )
}

function NodeBox({
  node,
  position,
  ...props
}: ApplicationProps & { node: ApplicationNode; position?: Point | undefined }) {
  const { application, trace, selection, select } = props
  const { key, kind, name, namespace, status, health, warnings, services } = node
  const isFailing = application.failures.some((failure) => failure.key === key)
  const showsNamespace = namespace !== '' && listNamespaces(application).length > 1
  return (
    <div
      class={isFailing ? 'app-box failing' : 'app-box'}
      data-key={key}
      data-kind={kind}
      aria-current={key === selection.object}
      style={position && { left: `${position.x}px`, top: `${position.y}px`, visibility: 'visible' }}
    >
      <button disabled={!trace.objects.has(key)} onClick={() => select({ object: key })}>
        <b>{showsNamespace ? `${namespace}/${name}` : name}</b>{' '}
        <small>
          <span class="muted">{kind}</span> <span class={health && HEALTH_CLASSES[health]}>{status}</span>
        </small>
        {warnings.map((warning) => (
          <small class={HEALTH_CLASSES[warning.health]}>{warning.text}</small>
        ))}
      </button>
      {services.map((service) => (
        <button class="app-service" onClick={() => select({ object: service })}>
          Service {service.split('/')[2]}
        </button>
      ))}
      <FailureBadge {...props} place={key} />
    </div>
  )
}

/** Counts the recent requests that have failed at a place, if there are any. */
export function FailureBadge({ application, place, select }: ApplicationProps & { place: string }) {
  const failure = application.failures.find(({ key }) => key === place)
  if (failure === undefined) return null
  return (
    <button class="failure-badge" title={failure.reason} onClick={() => select({ why: String(failure.step) })}>
      ✕ {failure.count} failed
    </button>
  )
}
