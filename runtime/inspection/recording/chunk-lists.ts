/** The lists of a trace chunk, while a recorder fills them. */
import type { LazyTraceChunk, TraceChunk } from '../trace/trace.ts'
import { type PendingDetails, serializeDetails } from './step-details.ts'

type ChunkLists<Details> = { details: Details[] } & {
  [K in Exclude<
    keyof TraceChunk,
    'details' | 'firstStep' | 'seed' | 'defaultNamespace' | 'epochMs' | 'isCluster'
  >]: TraceChunk[K][number][]
}

export const createChunkLists = <Details = string>(): ChunkLists<Details> => ({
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

export const toLazyDetails = (details: readonly PendingDetails[]): LazyTraceChunk['details'] => ({
  at: (index) => serializeDetails(details.at(index)),
})
