/**
 * Applications, components, statecharts of machines, and the lifecycles, sequence diagrams, timelines and architecture of runs.
 *
 * Each function is a view. It takes a source, such as a cluster, and the options of a filter and of a page.
 *
 * @module kube-orrery/diagrams
 */

export { drawStatechart } from '#runtime/cluster/statecharts/draw-statechart'
export type { DrawStatechartOptions } from '#runtime/diagrams/statechart/draw'
export type { SlideMeta } from '#runtime/diagrams/statechart/model'
export type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
export type { Drawing, PageOptions } from '#runtime/diagrams/steps'
export type { RunFilter } from '#runtime/inspection/changes/run-filter'
export {
  createStatechartRunOverlay,
  type DrawArchitectureOptions,
  type DrawSequenceOptions,
  type DrawTimelineOptions,
  drawArchitecture,
  drawSequence,
  drawTimeline,
} from '#runtime/inspection/pictures/draw'
export type { RunSource } from '#runtime/inspection/recording/diagram-source'
export { recordTrace } from '#runtime/inspection/recording/recorder'
export type { ClusterTrace, RecordedTrace } from '#runtime/inspection/trace/trace'
export { type DrawApplicationOptions, drawApplication } from '#runtime/manifest-check/picture/draw'
export { type DrawLifecycleOptions, drawLifecycle } from '#runtime/testing/lifecycle/draw'
