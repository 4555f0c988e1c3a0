/** The format of experiments that ran on three real nodes of Kubernetes 1.34.3. Times are seconds since the first step. */

/** In a command, a word such as `web@node-2` stands for the name of that app's pod on that node. */
export interface CommandStep {
  readonly at: number
  readonly kubectl: string
}

/** A fault, with the simulator's names for its fields. */
export interface FaultStep {
  readonly at: number
  /** The duration. By default, the fault does not end. */
  readonly for?: number
  readonly kind: 'crash' | 'stop' | 'pause' | 'power' | 'partition'
  /** An app and a node, such as `web@node-2`. The fault affects that pod's main container. */
  readonly pod?: string
  readonly process?: string
  readonly host?: string
  readonly from?: string
  readonly to?: string
  readonly oneWay?: boolean
}

export interface Experiment {
  /** How long the cluster is observed. */
  readonly seconds: number
  readonly steps: readonly (CommandStep | FaultStep)[]
  /** Default 1. The real cluster had this many etcd members, but always one API server. */
  readonly controlPlanes?: number
  /** An extra wait before the first step, which moves the phase of periodic loops. Default 0. */
  readonly age?: number
  /** How long the pods of Deployments, StatefulSets and Jobs tolerate a lost node. Default 20. */
  readonly tolerationSeconds?: number
  /** Adds pods with configuration, exec probes and a sidecar. */
  readonly rich?: boolean
}

/** A value that a field had before the first step has a negative time. */
export type Change = readonly [seconds: number, value: string]
/** The values of one field of one object. */
export type Series = readonly Change[]
export type CommandResult = 'ok' | 'fails'

/** What is compared between the two clusters. */
export interface Observations {
  /** Keys are an object and a field, such as `web@node-2 ready`. New pods are `web+1`, `web+2` and so on. */
  readonly series: Readonly<Record<string, Series>>
  /** Keys are the time and the command line. */
  readonly commands: Readonly<Record<string, CommandResult>>
  /** The number of failed requests to each Service. */
  readonly lost: Readonly<Record<string, number>>
}

/** The files also list Events, process exits, the load average and the actual times of the faults, which are not compared. */
export interface FaultRecording extends Omit<Observations, 'lost'> {
  readonly name: string
  readonly experiment: Experiment
  /** The periods in which requests to each Service failed. */
  readonly lost: Readonly<Record<string, readonly (readonly [first: number, last: number, count: number])[]>>
}
