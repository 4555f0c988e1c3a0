/** The picture oracle compares every view with the run that it shows, so it needs no expected pictures. */
import type { Cluster } from '#runtime/cluster/cluster'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'

/** Something that a user does with a booted cluster. */
export type Story = (cluster: Cluster) => void

/** Returns one sentence for each disagreement between the run and a picture of its trace. */
type PictureCheck = (trace: RecordedTrace) => readonly string[] | Promise<readonly string[]>

/** A rule is called before the story, so that it can observe the cluster without relying on the trace. */
export type PictureRule = (cluster: Cluster) => PictureCheck
