/** Starts containers, from image pull to postStart hook (`startContainer` in kuberuntime_container.go). */
import { podWorkerSetup } from '../setup.ts'

export const startingContainerState = podWorkerSetup.createStateConfig({
  description: 'Starts containers one at a time. If a regular container fails, the others are still attempted.',
  initial: 'selectingNextStep',
  states: {
    selectingNextStep: {
      always: [
        { guard: 'no containers left to start', target: '#pod-worker.syncing.finishingSync' },
        { guard: 'container is in restart backoff', target: 'deferringRestart' },
        { guard: 'image name is invalid', target: 'rejectingImageName' },
        { target: 'inspectingImage', actions: 'increase restart backoff' },
      ],
    },
    deferringRestart: { entry: 'record BackOff', always: 'selectingNextStep' },
    rejectingImageName: { entry: 'record InspectFailed', always: 'selectingNextStep' },
    inspectingImage: {
      entry: 'request image status',
      on: {
        'cri.response': [
          {
            guard: 'image missing with policy Never',
            target: 'selectingNextStep',
            actions: 'record ErrImageNeverPull',
          },
          {
            guard: 'local image can be used',
            target: 'imagePresent',
            actions: ['store image', 'record Pulled'],
          },
          {
            guard: 'image is in pull backoff',
            target: 'selectingNextStep',
            actions: 'record ImagePullBackOff',
          },
          { target: 'pulling' },
        ],
        'cri.failed': { target: 'selectingNextStep', actions: 'record ImageInspectError' },
        'call.lost': { target: 'selectingNextStep', actions: 'record ImageInspectError' },
      },
      after: {
        'runtime request timeout': {
          target: 'selectingNextStep',
          actions: 'record ImageInspectError',
        },
      },
    },
    pulling: {
      description: 'Pulls are serialized per node, so this may wait for other pulls. There is no timeout.',
      entry: 'pull the image',
      on: {
        'image.pulled': { target: 'imagePresent', actions: 'record successful pull' },
        'image.pullFailed': { target: 'selectingNextStep', actions: 'record ErrImagePull' },
        'call.lost': { target: 'selectingNextStep', actions: 'record ErrImagePull' },
      },
    },
    imagePresent: {
      description: "The images of the container's image volumes come first, then its own.",
      always: [
        { guard: 'image is for a volume', target: 'selectingNextImage', actions: 'mark image volume pulled' },
        { target: 'configuring' },
      ],
    },
    selectingNextImage: {
      always: [{ guard: 'image name is invalid', target: 'rejectingImageName' }, { target: 'inspectingImage' }],
    },
    configuring: {
      initial: 'listingSources',
      states: {
        listingSources: { entry: 'queue env sources', always: 'selectingNextStep' },
        selectingNextStep: {
          always: [
            { guard: 'objects remain to fetch', target: 'fetchingSource' },
            {
              guard: 'container config is invalid',
              target: '#pod-worker.syncing.startingContainer.selectingNextStep',
              actions: 'record CreateContainerConfigError',
            },
            { target: '#pod-worker.syncing.startingContainer.creating' },
          ],
        },
        fetchingSource: {
          entry: 'fetch next ConfigMap or Secret',
          on: {
            'api.response': [
              { guard: 'response is OK or NotFound', target: 'selectingNextStep', actions: 'store fetched object' },
              { target: 'fetchFailed' },
            ],
            'call.lost': 'fetchFailed',
          },
          after: { 'request timeout': 'fetchFailed' },
        },
        fetchFailed: {
          entry: 'cancel request',
          always: {
            target: '#pod-worker.syncing.startingContainer.selectingNextStep',
            actions: 'record env fetch error',
          },
        },
      },
    },
    creating: {
      entry: ['create container', 'expect runtime change'],
      on: {
        'cri.response': { target: 'starting', actions: 'store container ID' },
        'cri.failed': { target: 'selectingNextStep', actions: 'record CreateContainerError' },
        'call.lost': { target: 'selectingNextStep', actions: 'record CreateContainerError' },
      },
      after: { 'runtime request timeout': { target: 'selectingNextStep', actions: 'record CreateContainerError' } },
    },
    starting: {
      entry: 'start container',
      on: {
        'cri.response': [
          { guard: 'container has postStart hook', target: 'runningHook', actions: 'record Started' },
          { target: 'selectingNextStep', actions: ['record Started', 'advance to next container'] },
        ],
        'cri.failed': { target: 'selectingNextStep', actions: 'record RunContainerError' },
        'call.lost': { target: 'selectingNextStep', actions: 'record RunContainerError' },
      },
      after: { 'runtime request timeout': { target: 'selectingNextStep', actions: 'record RunContainerError' } },
    },
    runningHook: {
      description: 'The postStart hook blocks the sync: no status is written and no other container starts.',
      initial: 'starting',
      states: {
        starting: {
          always: [{ guard: 'hook is a sleep action', target: 'sleeping' }, { target: 'calling' }],
        },
        sleeping: {
          after: {
            'hook sleep': {
              target: '#pod-worker.syncing.startingContainer.selectingNextStep',
              actions: 'advance to next container',
            },
          },
        },
        calling: {
          entry: 'run postStart hook',
          on: {
            'cri.response': [
              {
                guard: 'hook succeeded',
                target: '#pod-worker.syncing.startingContainer.selectingNextStep',
                actions: 'advance to next container',
              },
              { target: 'killing', actions: 'record FailedPostStartHook' },
            ],
            'probe.response': [
              {
                guard: 'hook succeeded',
                target: '#pod-worker.syncing.startingContainer.selectingNextStep',
                actions: 'advance to next container',
              },
              { target: 'killing', actions: 'record FailedPostStartHook' },
            ],
            'cri.failed': { target: 'killing', actions: 'record FailedPostStartHook' },
            'call.lost': { target: 'killing', actions: 'record FailedPostStartHook' },
          },
        },
        killing: {
          always: {
            guard: 'all container kills finished',
            target: '#pod-worker.syncing.startingContainer.selectingNextStep',
            actions: 'fail with PostStartHookError',
          },
        },
      },
    },
  },
})
