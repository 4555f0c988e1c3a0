/** The state region that tracks a node's readiness and reacts when its heartbeats stop. */
import { nodeHealthSetup } from './setup.ts'

const POD_UPDATE_FAILED_ACTIONS = ['flag failed pod update', 'record NodeNotReady event on pod', 'dequeue pod'] as const

export const nodeHealthRegion = nodeHealthSetup.createStateConfig({
  initial: 'unregistered',
  states: {
    unregistered: {
      description: 'No monitor pass has seen the node yet.',
      on: { 'node.registered': { target: 'evaluating', actions: 'record RegisteredNode event' } },
    },
    evaluating: {
      always: [
        { guard: 'node Ready is True', target: 'healthy' },
        { guard: 'node Ready is False', target: 'notReady' },
        { guard: 'node Ready is Unknown', target: 'unreachable' },
        { target: 'neverPosted' },
      ],
    },
    healthy: {
      on: {
        'heartbeat.stopped': {
          target: 'markingUnknown',
          actions: ['store node', 'queue ready pods and reset attempts'],
        },
        'node.changed': { target: 'evaluating', actions: 'store node' },
      },
    },
    notReady: {
      description: 'The kubelet sends heartbeats but reports Ready=False.',
      on: {
        'heartbeat.stopped': {
          target: 'markingUnknown',
          actions: ['store node', 'queue ready pods and reset attempts'],
        },
        'node.changed': { target: 'evaluating', actions: 'store node' },
        'pod.markNotReady': { target: 'marking', actions: 'queue pod' },
        'pods.markNotReady': { target: 'marking', actions: 'queue ready pods' },
      },
    },
    neverPosted: {
      description: 'The kubelet has never posted the node status.',
      on: {
        'heartbeat.stopped': {
          target: 'markingUnknown',
          actions: ['store node', 'queue ready pods and reset attempts'],
        },
        'node.changed': { target: 'evaluating', actions: 'store node' },
      },
    },
    unreachable: {
      on: {
        'node.changed': { target: 'evaluating', actions: 'store node' },
        'pod.markNotReady': { target: 'marking', actions: 'queue pod' },
        'pods.markNotReady': { target: 'marking', actions: 'queue ready pods' },
      },
    },
    markingUnknown: {
      description: 'No heartbeat arrived within the grace period. Sets the node conditions to Unknown.',
      entry: 'suspend taint requests',
      exit: 'resume taint requests',
      initial: 'writing',
      states: {
        writing: {
          entry: ['count attempt', 'set node conditions to Unknown'],
          on: {
            'api.response': [
              {
                guard: 'status updated and node was ready',
                target: '#node-health.known.health.marking',
                actions: ['store node from response', 'record NodeNotReady event'],
              },
              {
                guard: 'status request succeeded',
                target: '#node-health.known.health.evaluating',
                actions: 'store node from response',
              },
              {
                guard: 'status request failed',
                target: 'waiting',
              },
            ],
          },
        },
        waiting: {
          after: {
            'node status retry delay': [
              { guard: 'retries exhausted', target: '#node-health.known.health.evaluating' },
              { target: 'reading' },
            ],
          },
        },
        reading: {
          entry: 'get live node',
          on: {
            'api.response': [
              { guard: 'status request succeeded', target: 'writing', actions: 'store node from response' },
              {
                guard: 'status request failed',
                target: '#node-health.known.health.evaluating',
                description: 'The next monitor pass retries.',
              },
            ],
          },
        },
      },
      on: { 'call.lost': { guard: 'status request lost', target: 'evaluating' } },
      after: { 'request timeout': { target: 'evaluating', actions: 'cancel status request' } },
    },
    marking: {
      description: 'Marks the pods of the node as not ready, one at a time.',
      initial: 'choosing',
      states: {
        choosing: {
          always: [
            { guard: 'pods remain to be marked', target: 'writing' },
            {
              guard: 'some pod update failed',
              target: '#node-health.known.health.evaluating',
              actions: 'request pod update retry',
              description: 'The next monitor pass retries the pods that are still ready.',
            },
            { target: '#node-health.known.health.evaluating' },
          ],
        },
        writing: {
          entry: 'mark next pod not ready',
          on: {
            'api.response': [
              {
                guard: 'pod update succeeded',
                target: 'choosing',
                actions: ['record NodeNotReady event on pod', 'dequeue pod'],
              },
              { guard: 'pod not found', target: 'choosing', actions: 'dequeue pod' },
              {
                guard: 'pod update failed',
                target: 'choosing',
                actions: POD_UPDATE_FAILED_ACTIONS,
                description: 'The Event is recorded even if the update fails, unless the pod is not found.',
              },
            ],
            'call.lost': { guard: 'pod request lost', target: 'choosing', actions: POD_UPDATE_FAILED_ACTIONS },
          },
          after: {
            'request timeout': { target: 'choosing', actions: ['cancel pod request', ...POD_UPDATE_FAILED_ACTIONS] },
          },
        },
      },
      on: { 'pod.markNotReady': { actions: 'queue pod' } },
    },
  },
})
