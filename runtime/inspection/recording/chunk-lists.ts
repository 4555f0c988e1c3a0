/** The lists of a trace chunk, while a recorder fills them. */
import type { TraceChunk } from '../trace/trace.ts'

type ChunkLists = {
  [K in Exclude<
    keyof TraceChunk,
    'firstStep' | 'seed' | 'defaultNamespace' | 'epochMs' | 'isCluster'
  >]: TraceChunk[K][number][]
}

export const createChunkLists = (): ChunkLists => ({
  templates: [],
  steps: [],
  details: [],
  actors: [],
  stops: [],
  revisions: [],
  markers: [],
  faults: [],
  actions: [],
  activities: [],
  containers: [],
  requests: [],
  trafficResults: [],
  logLines: [],
  modelSteps: [],
  topologies: [],
  statecharts: [],
  resources: [],
})
