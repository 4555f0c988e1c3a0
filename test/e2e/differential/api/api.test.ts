/** Compares the simulated API server with the responses of kube-apiserver 1.32.3 that `record.ts` saved. */
import { expect, test } from 'vitest'
import { readJsonLines } from '#test/reference/recording-files'
import { ApiServerHttpHarness } from '#test/support/api-server/http-harness'
import { builtInConversations } from './built-in-resources.ts'
import { Conversation, type Exchange } from './conversation.ts'
import { customResourceConversations } from './custom-resources.ts'

const recordings = readJsonLines<{ name: string; exchanges: readonly Exchange[] }>(
  'test/e2e/differential/api/responses.jsonl',
)

/** Upstream behaviour that is deliberately not reproduced, by conversation and request index. */
const KNOWN_DIFFERENCES: Readonly<Record<string, Readonly<Record<number, string>>>> = {
  'versions with different schemas': {
    6: "Upstream drops all managedFields when a field is missing from a manager's version.",
  },
  'scale subresource': {
    13: 'Upstream reports an unregistered Go type instead of the decoding error.',
    21: 'Upstream leaves the replica count without a manager after scaling to zero.',
    22: 'Upstream fails with a conversion error when the scale of a custom resource is applied.',
    23: 'Shows the result of the previous request.',
  },
}

test.each(Object.entries({ ...customResourceConversations, ...builtInConversations }))('%s', async (name, run) => {
  const harness = new ApiServerHttpHarness()
  const conversation = new Conversation({
    async send(request) {
      const { code, headers, body } = harness.send(request)
      return { code, warning: headers['warning'], body }
    },
    async compact(revision) {
      harness.server.etcd.compactedRevision = revision
    },
    async settle() {
      harness.server.at += 5_000
    },
  })
  await run(conversation)
  const recorded = recordings?.find((recording) => recording.name === name)?.exchanges ?? []
  expect(conversation.exchanges).toHaveLength(recorded.length)
  for (const [i, exchange] of conversation.exchanges.entries()) {
    const assertion = expect.soft(exchange, `request ${i}: ${exchange.request}`)
    if (KNOWN_DIFFERENCES[name]?.[i] === undefined) assertion.toEqual(recorded[i])
    else assertion.not.toEqual(recorded[i])
  }
})
