/**
 * The rows that are timed beside peers, which are other tools for the same job. These rows use only the built package
 * and its command, so the same code measures every commit. Each side imports its own libraries, before its clock starts.
 */

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { Measurement } from '../usage.ts'
import {
  measureDot,
  measureDrawCommand,
  measureStatechart,
  measureStateMachineCat,
  measureTangledStatechart,
  measureViz,
  STATE_MACHINE_CAT,
} from './drawings.ts'
import { measureInit } from './init.ts'
import { measureDialModel, measureDialTestModel, measureDoorModels, measureDoorProperties } from './models.ts'
import { measureFourPictures, measureThreeControlPlanes } from './run-pictures.ts'
import { measureRealStartup, measureServeStartup } from './serve.ts'
import { measureModelProcess, measurePathsCommand, measurePropertyProcess } from './startup.ts'

type Measure = () => Measurement | Promise<Measurement>

interface Peer {
  readonly name: string
  /** Runs with the repository as its working directory. */
  readonly measure: Measure
  /** Returns what to install, or undefined if the peer can run. A peer that `npm ci` installs does not need it. */
  readonly explainMissing?: () => string | undefined
}

interface Comparison {
  /** Runs with the folder of a built package as its working directory. */
  readonly measure: Measure
  readonly peers: readonly Peer[]
}

function explainMissingProgram(program: string, source: string): string | undefined {
  if (spawnSync(program, ['--version']).error === undefined) return undefined
  return `${program} is not on the PATH. Install ${source}.`
}

/** Graphviz has no slides, so its single picture is the peer of those too. */
const listGraphvizPeers = (states: number): Peer[] => [
  { name: 'Graphviz in WebAssembly', measure: () => measureViz(states) },
  {
    name: 'Graphviz',
    measure: () => measureDot(states),
    explainMissing: () => explainMissingProgram('dot', 'the package graphviz'),
  },
]

const compareDrawing = (states: number, options = { slide: false }): Comparison => ({
  measure: () => measureStatechart(states, options),
  peers: listGraphvizPeers(states),
})

const stateMachineCat: Peer = {
  name: 'state-machine-cat',
  measure: () => measureStateMachineCat(11),
  explainMissing: () => (existsSync(STATE_MACHINE_CAT) ? undefined : 'Run: npm ci --prefix .ci/bench --ignore-scripts'),
}

const realControlPlane: Peer = {
  name: 'kube-apiserver and etcd',
  measure: measureRealStartup,
  explainMissing: () =>
    explainMissingProgram('kube-apiserver', "conda-forge's kubernetes-server") ??
    explainMissingProgram('etcd', "Debian's etcd-server or conda-forge's etcd"),
}

/** `serve` gives wall-clock time, and the others give CPU time. */
export const COMPARISONS = new Map<string, Comparison>([
  ['draw-20', compareDrawing(20)],
  ['draw-50', compareDrawing(50)],
  ['draw-200', compareDrawing(200)],
  ['slides-50', compareDrawing(50, { slide: true })],
  ['draw-command-11', { measure: () => measureDrawCommand(11), peers: [stateMachineCat] }],
  ['draw-tangled-12', { measure: measureTangledStatechart, peers: [] }],
  ['draw-run-4', { measure: measureFourPictures, peers: [] }],
  ['draw-run-ha', { measure: measureThreeControlPlanes, peers: [] }],
  [
    'memory-models-20',
    { measure: () => measureDoorModels(20), peers: [{ name: 'fast-check', measure: () => measureDoorProperties(20) }] },
  ],
  [
    'memory-model-1000',
    {
      measure: () => measureDialModel(1_000),
      peers: [{ name: 'xstate/graph', measure: () => measureDialTestModel(1_000) }],
    },
  ],
  ['model-process', { measure: measureModelProcess, peers: [{ name: 'fast-check', measure: measurePropertyProcess }] }],
  ['paths-command', { measure: measurePathsCommand, peers: [] }],
  ['init', { measure: measureInit, peers: [] }],
  ['serve', { measure: measureServeStartup, peers: [realControlPlane] }],
])
