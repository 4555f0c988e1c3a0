/**
 * Components, statecharts of machines, and the lifecycles, sequence diagrams, timelines and architecture of runs.
 *
 * Each function is a view. It takes a source, such as a cluster, and the options of a filter and of a page.
 *
 * @module kube-orrery/diagrams
 */
export type { DrawStatechartOptions } from '#runtime/diagrams/statechart/draw'
export type { SlideMeta } from '#runtime/diagrams/statechart/model'
export type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
export type { Drawing, PageOptions } from '#runtime/diagrams/steps'
export { drawStatechart } from './simulator/cluster/statecharts/draw-component.ts'
export type { RunFilter } from './simulator/inspection/changes/run-filter.ts'
export {
  createStatechartRunOverlay,
  type DrawArchitectureOptions,
  type DrawSequenceOptions,
  type DrawTimelineOptions,
  drawArchitecture,
  drawSequence,
  drawTimeline,
} from './simulator/inspection/pictures/draw.ts'
export type { RunSource } from './simulator/inspection/recording/diagram-source.ts'
export { recordTrace } from './simulator/inspection/recording/recorder.ts'
export type { ClusterTrace, RecordedTrace } from './simulator/inspection/trace/trace.ts'
export { type DrawLifecycleOptions, drawLifecycle } from './simulator/testing/lifecycle/draw.ts'
