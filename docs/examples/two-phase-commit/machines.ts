// machines.ts
import { type ActorRefFrom, type AnyActorRef, assign, enqueueActions, sendTo, setup } from 'xstate'

type Request = { type: 'prepare'; coordinator: AnyActorRef } | { type: 'commit' | 'abort' }

export const participant = setup({ types: { events: {} as Request } }).createMachine({
  id: 'participant',
  initial: 'undecided',
  states: {
    undecided: {
      initial: 'unprepared',
      states: { unprepared: { after: { 5000: '#participant.aborted' } }, prepared: {} },
      on: {
        prepare: {
          target: '.prepared',
          actions: sendTo(
            ({ event }) => event.coordinator,
            ({ self }) => ({ type: 'vote', voter: self.id }),
          ),
        },
        commit: 'committed',
        abort: 'aborted',
      },
    },
    committed: { type: 'final' },
    aborted: { type: 'final' },
  },
})

type Input = { participants: ActorRefFrom<typeof participant>[] }

export const coordinator = setup({
  types: {} as { input: Input; context: Input & { votes: string[] }; events: { type: 'vote'; voter: string } },
  guards: { 'all have voted': ({ context }) => context.votes.length === context.participants.length },
  actions: {
    broadcast: enqueueActions(({ context, self, enqueue }, type: Request['type']) => {
      for (const to of context.participants) enqueue.sendTo(to, { type, coordinator: self })
    }),
  },
}).createMachine({
  id: 'coordinator',
  context: ({ input }) => ({ ...input, votes: [] }),
  initial: 'voting',
  states: {
    voting: {
      initial: 'asking',
      states: {
        asking: { entry: { type: 'broadcast', params: 'prepare' }, after: { 1000: 'retrying' } },
        retrying: { entry: { type: 'broadcast', params: 'prepare' }, after: { 1000: '#coordinator.aborted' } },
      },
      on: { vote: { actions: assign({ votes: ({ context, event }) => [...context.votes, event.voter] }) } },
      always: { guard: 'all have voted', target: 'committed' },
    },
    committed: { type: 'final', entry: { type: 'broadcast', params: 'commit' } },
    aborted: { type: 'final', entry: { type: 'broadcast', params: 'abort' } },
  },
})
