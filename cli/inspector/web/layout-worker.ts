/** The entry point of the Web Worker that lays out charts. ELK itself answers the page's messages. */
import type { ElkNode } from 'elkjs'

// In a worker, this module installs its message handler. On a page, it only exports a class that imitates a worker.
// @ts-expect-error -- The minified file has no declarations.
export * as elk from 'elkjs/lib/elk-worker.min.js'

const BOXES = ['a', 'b', 'c', 'd']
const ARROWS = BOXES.flatMap((source, i) => BOXES.slice(i + 1).map((target) => ({ source, target })))

/** A graph with branches and labels, for which ELK runs the same phases as for a main flow. */
const SAMPLE: ElkNode = {
  id: 'sample',
  layoutOptions: {
    'elk.algorithm': 'layered',
    'elk.direction': 'DOWN',
    'elk.hierarchyHandling': 'INCLUDE_CHILDREN',
    'elk.layered.cycleBreaking.strategy': 'DEPTH_FIRST',
    'elk.layered.nodePlacement.strategy': 'NETWORK_SIMPLEX',
    'elk.json.shapeCoords': 'ROOT',
    'elk.json.edgeCoords': 'ROOT',
  },
  children: BOXES.map((id) => ({ id, width: 60, height: 30 })),
  edges: ARROWS.map(({ source, target }) => ({
    id: `${source} ${target}`,
    sources: [source],
    targets: [target],
    labels: [{ text: 'event', width: 40, height: 15, layoutOptions: { 'elk.edgeLabels.inline': 'true' } }],
  })),
}

// ELK compiles most of its code in its first layout, which takes several times as long as a later one. The worker gets
// that over with while the page reads its trace. The page cannot ask for it, because Chromium holds back messages to a
// new worker until the page is idle. The first reply tells the page that the worker has started.
dispatchEvent(new MessageEvent('message', { data: { cmd: 'register', algorithms: ['layered'] } }))
dispatchEvent(new MessageEvent('message', { data: { cmd: 'layout', graph: SAMPLE } }))
