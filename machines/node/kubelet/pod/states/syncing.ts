/** One pod sync: reports the status, mounts volumes, then kills and starts containers (`SyncPod`). */

import { podWorkerSetup } from '../setup.ts'
import { mountingVolumesState } from './mounting.ts'
import { startingContainerState } from './starting-container.ts'

export const podSyncingState = podWorkerSetup.createStateConfig({
  initial: 'beginningSync',
  states: {
    beginningSync: {
      always: [
        {
          guard: 'all containers were killed for a restart',
          target: 'reportingStatus',
          actions: 'remove all containers',
        },
        { target: 'reportingStatus' },
      ],
    },
    reportingStatus: {
      entry: ['report pod status', 'report resize if complete', 'set active deadline timer'],
      always: [
        {
          guard: 'pod phase is terminal',
          target: '#pod-worker.terminating',
          actions: 'mark pod completed',
        },
        { target: 'mounting' },
      ],
    },
    mounting: mountingVolumesState,
    computingActions: {
      entry: [
        'update volume contents',
        'record missing pull secrets',
        'start the probe workers',
        'compute pod actions',
      ],
      always: 'executingActions',
    },
    executingActions: {
      description:
        'Kills containers and the old sandbox first, then creates a sandbox, then resizes and starts containers.',
      always: [
        { guard: 'containers must be killed', target: 'killing' },
        { guard: 'sandbox must be stopped', target: 'stoppingSandbox' },
        {
          guard: 'a ResourceClaim is missing',
          target: 'finishingSync',
          actions: 'record FailedPrepareDynamicResources',
        },
        { guard: 'hostname is too long', target: 'finishingSync', actions: 'record invalid hostname' },
        { guard: 'a sandbox is needed', target: 'creatingSandbox' },
        { guard: 'containers remain to resize', target: 'resizingContainer' },
        { guard: 'containers remain to start', target: 'startingContainer' },
        { target: 'finishingSync' },
      ],
    },
    killing: {
      entry: ['kill containers', 'expect runtime change'],
      always: { guard: 'all container kills finished', target: 'executingActions' },
    },
    stoppingSandbox: {
      entry: ['stop the sandbox', 'expect runtime change'],
      on: {
        'cri.response': { target: 'executingActions', actions: 'mark sandbox stopped' },
        'cri.failed': { target: 'finishingSync', actions: 'fail the sync' },
        'call.lost': { target: 'finishingSync', actions: 'fail the sync' },
      },
      after: { 'runtime request timeout': { target: 'finishingSync', actions: 'fail the sync' } },
    },
    creatingSandbox: {
      entry: ['purge init containers', 'create sandbox', 'expect runtime change'],
      on: {
        'cri.response': { target: 'executingActions', actions: ['store sandbox', 'report sandbox ready'] },
        'cri.failed': { target: 'finishingSync', actions: 'record FailedCreatePodSandBox' },
        'call.lost': { target: 'finishingSync', actions: 'record FailedCreatePodSandBox' },
      },
      after: { 'runtime request timeout': { target: 'finishingSync', actions: 'record FailedCreatePodSandBox' } },
    },
    resizingContainer: {
      entry: 'update container resources',
      on: {
        'cri.response': { target: 'executingActions', actions: 'mark container updated' },
        'cri.failed': { target: 'executingActions', actions: 'report resize error' },
        'call.lost': { target: 'executingActions', actions: 'report resize error' },
      },
      after: { 'runtime request timeout': { target: 'executingActions', actions: 'report resize error' } },
    },
    startingContainer: startingContainerState,
    finishingSync: {
      entry: 'finish sync',
      always: [{ guard: 'the sync failed', target: '#pod-worker.backingOff' }, { target: '#pod-worker.idle' }],
    },
  },
})
