/** Places the boxes of the application, with callers before what they call. */
import type { ApplicationEdge } from '#inspection/application/types'
import { layoutWithElk } from '#runtime/diagrams/elk'
import type { Point, Size } from '#runtime/diagrams/svg'

export interface ApplicationLayout extends Size {
  readonly positions: ReadonlyMap<string, Point>
  /** The corners of each arrow, by {@link getEdgeId}. */
  readonly arrows: ReadonlyMap<string, readonly Point[]>
}

type MeasuredBox = Size & { readonly id: string }

export const getEdgeId = ({ from, to }: ApplicationEdge): string => `${from} ${to}`

/** Lays the graph out from left to right. It is never scaled, so a graph that is too large scrolls. */
export async function layoutApplication(
  boxes: MeasuredBox[],
  edges: readonly ApplicationEdge[],
): Promise<ApplicationLayout> {
  const graph = await layoutWithElk({
    id: 'application',
    layoutOptions: {
      'elk.algorithm': 'layered',
      'elk.direction': 'RIGHT',
      'elk.aspectRatio': '6',
      'elk.padding': '[top=0,left=0,bottom=0,right=0]',
      'elk.spacing.nodeNode': '8',
      'elk.spacing.edgeNode': '6',
      'elk.spacing.edgeEdge': '5',
      'elk.layered.spacing.nodeNodeBetweenLayers': '26',
      'elk.layered.spacing.edgeNodeBetweenLayers': '13',
      'elk.layered.spacing.edgeEdgeBetweenLayers': '5',
      'elk.layered.nodePlacement.strategy': 'SIMPLE',
    },
    children: boxes,
    edges: edges.map((edge) => ({ id: getEdgeId(edge), sources: [edge.from], targets: [edge.to] })),
  })
  const arrows = new Map<string, Point[]>()
  for (const { id, sections = [] } of graph.edges ?? [])
    arrows.set(
      id,
      sections.flatMap(({ startPoint, bendPoints = [], endPoint }) => [startPoint, ...bendPoints, endPoint]),
    )
  const positions = new Map(graph.children?.map(({ id, x = 0, y = 0 }) => [id, { x, y }]))
  return { width: graph.width ?? 0, height: graph.height ?? 0, positions, arrows }
}
