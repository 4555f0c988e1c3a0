/** Kills the pod's containers and stops its sandbox (`SyncTerminatingPod`, `SyncTerminatedPod`). */
import { podWorkerSetup } from '../setup.ts'

export const podTerminatingState = podWorkerSetup.createStateConfig({
  description: 'Kills running containers within the grace period, then stops the sandbox.',
  initial: 'starting',
  states: {
    starting: {
      always: [
        { guard: 'PLEG relisted since last sync', target: 'stoppingContainers' },
        { target: 'waitingForRelist' },
      ],
    },
    waitingForRelist: {
      entry: 'request PLEG relist',
      on: { 'pod.relisted': { target: 'starting', actions: 'update runtime state' } },
    },
    stoppingContainers: {
      entry: ['report terminating status', 'stop the liveness and startup probes', 'kill all containers'],
      always: { guard: 'all container kills finished', target: 'containersStopped' },
    },
    containersStopped: {
      always: [{ guard: 'sandbox is ready', target: 'stoppingSandbox' }, { target: 'listingContainers' }],
    },
    stoppingSandbox: {
      entry: 'stop the sandbox',
      on: {
        'cri.response': { target: 'containersStopped', actions: 'mark sandbox stopped' },
        'cri.failed': 'backingOff',
        'call.lost': 'backingOff',
      },
      after: { 'runtime request timeout': 'backingOff' },
    },
    listingContainers: {
      entry: 'list pod containers',
      on: {
        'cri.response': {
          target: '#pod-worker.terminated',
          actions: ['report container exit statuses', 'stop the probes'],
        },
        'cri.failed': 'backingOff',
        'call.lost': 'backingOff',
      },
      after: { 'runtime request timeout': 'backingOff' },
    },
    backingOff: { after: { 'error backoff': 'starting' } },
  },
})
