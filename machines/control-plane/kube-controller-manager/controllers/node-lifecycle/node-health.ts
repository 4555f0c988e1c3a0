/**
 * Manages one node's health, taints and labels (pkg/controller/nodelifecycle). These are three parallel regions,
 * defined in `states/`, each with its own API requests.
 */
import { contextFromInput } from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { NodeHealthInput } from './messages.ts'
import { nodeHealthRegion } from './states/health.ts'
import { nodeLabelsRegion } from './states/labels.ts'
import { nodeHealthSetup } from './states/setup.ts'
import { nodeTaintsRegion } from './states/taints.ts'

export const nodeHealthMachine = nodeHealthSetup.createMachine({
  id: 'node-health',
  description: "Tracks one node's health, taints it, and marks its pods as not ready.",
  context: contextFromInput((input: NodeHealthInput) => ({
    noExecuteAction: 'keep' as const,
    pendingTaintChange: undefined,
    conflicts: 0,
    tries: 0,
    pods: [],
    podUpdateFailed: false,
    isWritingConditions: false,
    ...input,
  })),
  initial: 'known',
  states: {
    known: {
      type: 'parallel',
      on: {
        'node.changed': { actions: 'store node' },
        'node.removed': 'removed',
      },
      states: {
        health: nodeHealthRegion,
        taints: nodeTaintsRegion,
        labels: nodeLabelsRegion,
      },
    },
    removed: { entry: 'record RemovingNode event', type: 'final' },
  },
  meta: {
    ...declareWaits({
      'node status retry delay': 'the retry of an update of a Node',
      'taint conflict backoff': "the retry of an update of a Node's taints",
    }),
    slide: {
      title: "A node's health in the node lifecycle controller",
      states: {
        healthy: 'Ready',
        markingUnknown: 'Mark node: Ready becomes Unknown',
        marking: 'Mark its pods: as not ready',
        unreachable: 'Unreachable: a NoExecute taint starts the eviction timers',
        notReady: 'Not ready: it is tainted',
      },
      optional: ['marking'],
      arrows: {
        'healthy > markingUnknown': 'heartbeats stop',
        'markingUnknown > marking > unreachable': '',
        'unreachable > healthy': 'the kubelet reports again',
        'healthy > notReady': 'the kubelet reports a problem',
        'notReady > healthy': 'it recovers',
        'notReady > marking > notReady': '',
        'notReady > markingUnknown': 'heartbeats stop',
        'unreachable > notReady': 'it reports a problem',
      },
      sidePaths: ['unregistered', 'neverPosted'],
    },
  },
})
