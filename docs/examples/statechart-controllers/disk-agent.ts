import { ApiError, fromClient, fromWatch, type Node, type Pod } from 'kube-orrery'
import { and, assign, not, or, setup } from 'xstate'

export interface AgentContext {
  readonly nodeName: string
  // Each list is undefined until its watch has delivered it.
  readonly nodes?: readonly Node[]
  readonly pods?: readonly Pod[]
}

const TAINT = { key: 'bad-disk', effect: 'NoSchedule' }

const setTaint = fromClient((client, { node, isTainted }: { node: Node | undefined; isTainted: boolean }) => {
  if (node === undefined) return
  const others = node.spec?.taints?.filter(({ key }) => key !== TAINT.key) ?? []
  // If the watch lags, this fails with a conflict, so the agent does not act on an outdated label.
  client.update({ ...node, spec: { ...node.spec, taints: isTainted ? [...others, TAINT] : others } })
})

const evictPods = fromClient((client, pods: readonly Pod[]) => {
  for (const pod of pods) {
    try {
      client.evict(pod, { preconditions: { uid: pod.metadata.uid } })
    } catch (error) {
      // A refusal must not hold up the other pods. This one remains, and is therefore tried again.
      if (!(error instanceof ApiError)) throw error
    }
  }
})

const listRemainingPods = ({ pods = [] }: AgentContext) => pods.filter((pod) => !pod.metadata.deletionTimestamp)

/** While its node has the label `disk=bad`, the agent keeps it tainted, and evicts the pods with `app=db`. */
export const diskAgent = setup({
  types: { input: {} as { nodeName: string }, context: {} as AgentContext },
  actors: { watchNodes: fromWatch('nodes'), watchPods: fromWatch('pods'), setTaint, evictPods },
  guards: {
    'lists have arrived': ({ context }) => context.nodes !== undefined && context.pods !== undefined,
    'disk is bad': ({ context }) => context.nodes?.[0]?.metadata.labels?.['disk'] === 'bad',
    'node is tainted': ({ context }) => context.nodes?.[0]?.spec?.taints?.some(({ key }) => key === TAINT.key) === true,
    'pods remain': ({ context }) => listRemainingPods(context).length > 0,
    'node needs draining': and(['disk is bad', or([not('node is tainted'), 'pods remain'])]),
    'taint is obsolete': and([not('disk is bad'), 'node is tainted']),
  },
}).createMachine({
  id: 'disk-agent',
  context: ({ input }) => input,
  invoke: [
    {
      src: 'watchNodes',
      input: ({ context }) => ({ fieldSelector: `metadata.name=${context.nodeName}` }),
      onSnapshot: { actions: assign({ nodes: ({ event }) => event.snapshot.objects }) },
    },
    {
      src: 'watchPods',
      input: ({ context }) => ({ fieldSelector: `spec.nodeName=${context.nodeName}`, labelSelector: 'app=db' }),
      onSnapshot: { actions: assign({ pods: ({ event }) => event.snapshot.objects }) },
    },
  ],
  initial: 'starting',
  states: {
    starting: { always: { guard: 'lists have arrived', target: 'idle' } },
    idle: {
      always: [
        { guard: 'node needs draining', target: 'tainting' },
        { guard: 'taint is obsolete', target: 'untainting' },
      ],
    },
    tainting: {
      invoke: {
        src: 'setTaint',
        input: ({ context }) => ({ node: context.nodes?.[0], isTainted: true }),
        onDone: 'evicting',
        onError: 'pausing',
      },
    },
    evicting: {
      invoke: {
        src: 'evictPods',
        input: ({ context }) => listRemainingPods(context),
        onDone: 'pausing',
        onError: 'pausing',
      },
    },
    untainting: {
      invoke: {
        src: 'setTaint',
        input: ({ context }) => ({ node: context.nodes?.[0], isTainted: false }),
        onDone: 'pausing',
        onError: 'pausing',
      },
    },
    // The pause spaces out retries, and gives the watches time to show the writes.
    pausing: { after: { 2000: 'idle' } },
  },
})
