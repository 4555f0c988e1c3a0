/** The state region that keeps a node's taints consistent with its conditions. */
import { nodeHealthSetup } from './setup.ts'

const STORE_TAINT_REQUESTS = {
  'taint.allowed': { actions: ['store node', 'request NoExecute taint'] },
  'taint.swap': { actions: ['store node', 'request NoExecute taint'] },
  'node.reachable': { actions: ['store node', 'request NoExecute taint removal'] },
} as const

export const nodeTaintsRegion = nodeHealthSetup.createStateConfig({
  initial: 'settled',
  states: {
    settled: {
      always: { guard: 'taints need update', target: 'patching' },
      on: {
        'taint.allowed': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint'] },
        'taint.swap': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint'] },
        'node.reachable': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint removal'] },
      },
    },
    checkingTaints: {
      entry: 'clear pending taint change',
      always: [
        { guard: 'conditions are being written', target: 'waitingForConditions' },
        { guard: 'taints need update', target: 'patching' },
        { target: 'settled', actions: 'reset taint state' },
      ],
    },
    waitingForConditions: {
      description: 'The requested taint depends on the Ready condition that the same monitor pass sets.',
      always: { guard: 'condition write has ended', target: 'checkingTaints' },
      on: STORE_TAINT_REQUESTS,
    },
    patching: {
      entry: 'patch the taints',
      on: {
        ...STORE_TAINT_REQUESTS,
        'api.response': [
          { guard: 'taint request succeeded', target: 'checkingTaints', actions: 'store node from response' },
          { guard: 'retryable taint conflict', target: 'backingOff', actions: 'count conflict' },
          {
            guard: 'taint request failed',
            target: 'patchFailed',
            description: 'The next node change or monitor pass retries.',
          },
        ],
        'call.lost': { guard: 'taint request lost', target: 'patchFailed' },
      },
      after: { 'request timeout': { target: 'patchFailed', actions: 'cancel taint request' } },
    },
    backingOff: {
      description: 'The patch replaces all taints, so it is conditional on the resourceVersion and can conflict.',
      after: { 'taint conflict backoff': 'reading' },
    },
    reading: {
      entry: 'get live node for taints',
      on: {
        'api.response': [
          { guard: 'taint request succeeded', target: 'retrying', actions: 'store node from response' },
          { guard: 'taint request failed', target: 'patchFailed' },
        ],
        'call.lost': { guard: 'taint request lost', target: 'patchFailed' },
      },
      after: { 'request timeout': { target: 'patchFailed', actions: 'cancel taint request' } },
    },
    retrying: {
      always: [{ guard: 'taint change still needed', target: 'patching' }, { target: 'checkingTaints' }],
    },
    patchFailed: {
      entry: 'reset taint state',
      on: {
        'node.changed': { target: 'settled', actions: 'store node' },
        'taint.allowed': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint'] },
        'taint.swap': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint'] },
        'node.reachable': { target: 'checkingTaints', actions: ['store node', 'request NoExecute taint removal'] },
      },
    },
  },
})
