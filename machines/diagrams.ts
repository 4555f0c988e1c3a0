/**
 * Statechart, sequence and architecture diagrams.
 *
 * @module kube-orrery/diagrams
 */
export { type DrawStatechartOptions, drawStatechart } from '#runtime/diagrams/statechart/draw'
export type { SlideMeta } from '#runtime/diagrams/statechart/model'
export type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
export {
  createStatechartRunOverlay,
  type DrawSequenceOptions,
  type DrawTimelineOptions,
  drawArchitecture,
  drawSequence,
  drawTimeline,
} from './simulator/inspection/draw.ts'
export { recordTrace } from './simulator/inspection/recorder.ts'
export type { ClusterTrace, RecordedTrace } from './simulator/inspection/trace.ts'
