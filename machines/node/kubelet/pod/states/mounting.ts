/** Waits for the pod's volumes before any container starts (`WaitForAttachAndMount`). */
import { podWorkerSetup } from '../setup.ts'

export const mountingVolumesState = podWorkerSetup.createStateConfig({
  description: 'Containers start only after all volumes are mounted.',
  initial: 'listingSources',
  states: {
    listingSources: { entry: ['mount persistent volumes', 'queue volume sources'], always: 'selectingNextStep' },
    selectingNextStep: {
      always: [
        { guard: 'objects remain to fetch', target: 'fetchingSource' },
        { guard: 'a volume cannot be mounted', target: 'backingOff', actions: 'record FailedMount' },
        { guard: 'persistent volumes are pending', target: 'waitingForVolumeManager' },
        { guard: 'volumes are mounted', target: '#pod-worker.syncing.computingActions' },
        { target: 'waitingForMount' },
      ],
    },
    waitingForVolumeManager: {
      description: 'A persistent volume is not attached or mounted yet. The pod stays in ContainerCreating.',
      always: [
        {
          guard: 'pod is failing or terminating',
          target: '#pod-worker.syncing.finishingSync',
          actions: 'fail the sync',
        },
        { guard: 'persistent volumes are mounted', target: 'listingSources' },
      ],
    },
    waitingForMount: {
      description: 'The first mount check precedes mounting, so the sync polls again. Pod termination aborts the wait.',
      always: { guard: 'pod should terminate', target: '#pod-worker.syncing.finishingSync', actions: 'fail the sync' },
      after: {
        'mount poll interval': '#pod-worker.syncing.computingActions',
      },
    },
    fetchingSource: {
      entry: 'fetch next ConfigMap or Secret',
      on: {
        'api.response': [
          { guard: 'response is OK or NotFound', target: 'selectingNextStep', actions: 'store fetched object' },
          { target: 'backingOff' },
        ],
        'call.lost': 'backingOff',
      },
      after: { 'request timeout': 'backingOff' },
    },
    backingOff: {
      entry: 'cancel request',
      always: [
        { guard: 'pod should terminate', target: '#pod-worker.syncing.finishingSync', actions: 'fail the sync' },
        {
          guard: 'an earlier sync mounted the volumes',
          target: 'selectingNextStep',
          actions: 'postpone token refresh',
          description: 'A volume keeps its old token if the refresh fails.',
        },
      ],
      after: { 'mount backoff': 'listingSources' },
    },
  },
})
