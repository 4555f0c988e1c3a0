import { fromClient, fromWatch, isReady, type Node, type Pod } from 'kube-orrery'
import { assign, setup } from 'xstate'

export interface SchedulerContext {
  readonly pods: readonly Pod[]
  readonly nodes: readonly Node[]
}

export interface Placement {
  readonly pod: Pod
  readonly nodeName: string
}

/** An empty list places nothing, so the scheduler need not wait for both watches to deliver theirs. */
function findPlacement({ pods, nodes }: SchedulerContext): Placement | undefined {
  const countPods = (node: Node) => pods.filter(({ spec }) => spec.nodeName === node.metadata.name).length
  const usable = nodes.filter((node) => isReady(node) && !node.spec?.taints?.length)
  const [emptiest] = usable.toSorted((a, b) => countPods(a) - countPods(b))
  const pod = pods.find(({ metadata, spec }) => !spec.nodeName && !metadata.deletionTimestamp)
  return pod && emptiest && { pod, nodeName: emptiest.metadata.name }
}

const bindPod = fromClient((client, placement: Placement | undefined) => {
  if (placement !== undefined) client.bind(placement.pod, placement.nodeName)
})

/** Binds each pod with `schedulerName: spread` to the untainted node that has the fewest of them. */
export const spreadScheduler = setup({
  types: { context: {} as SchedulerContext },
  actors: { watchPods: fromWatch('pods'), watchNodes: fromWatch('nodes'), bindPod },
  guards: { 'a pod can be placed': ({ context }) => findPlacement(context) !== undefined },
}).createMachine({
  id: 'spread-scheduler',
  context: { pods: [], nodes: [] },
  invoke: [
    {
      src: 'watchPods',
      input: { fieldSelector: 'spec.schedulerName=spread' },
      onSnapshot: { actions: assign({ pods: ({ event }) => event.snapshot.objects }) },
    },
    { src: 'watchNodes', onSnapshot: { actions: assign({ nodes: ({ event }) => event.snapshot.objects }) } },
  ],
  initial: 'idle',
  states: {
    idle: { always: { guard: 'a pod can be placed', target: 'binding' } },
    binding: {
      invoke: { src: 'bindPod', input: ({ context }) => findPlacement(context), onDone: 'pausing', onError: 'pausing' },
    },
    // If the watch does not show the binding by then, the next attempt fails with a harmless conflict.
    pausing: { after: { 500: 'idle' } },
  },
})
