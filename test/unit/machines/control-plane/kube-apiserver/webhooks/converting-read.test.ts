import { expect, test } from 'vitest'
import { apiConvertingReadMachine } from '#machines/control-plane/kube-apiserver/webhooks/converting-read'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { populatedCache } from '../request/fixtures.ts'
import { answer, buildHandlerInput, cache, gear, getResult } from './fixtures.ts'

const start = (verb: string) =>
  startMachine(apiConvertingReadMachine, buildHandlerInput({ resource: 'gears.example.com', verb }))
const read = () => start('get').on({ type: 'api.response', code: 200, object: gear })
const CACHE = { type: 'cache.revisionReached', cache }

test.each([
  ['conversion succeeds', 200, () => answer(read().on(CACHE))],
  ['conversion fails', 500, () => answer(read().on(CACHE), 'EOF')],
  ['the CRD is gone', 503, () => read().on({ ...CACHE, cache: populatedCache })],
  ['the watch cache is being refilled', 503, () => read().after('watch cache timeout')],
  ['the read is lost', 503, () => start('get').on({ type: 'call.lost' })],
])('when %s, responds with %d', (_, code, run) => {
  expect(run().effectsOfType('respond')).toMatchObject([{ event: { code } }])
})

test('the end of a watch waits for earlier events to be converted', () => {
  const converting = start('watch')
    .on({ type: 'watch.events', changes: [{ object: gear }] })
    .on(CACHE)
  const sent = converting.on({ type: 'watch.failed' }).on({ type: 'stream.ended' }).on(getResult(converting))
  expect(sent.effectsOfType('push')).toMatchObject([{ event: { changes: [{ object: { spec: { teeth: 3 } } }] } }])
  const ended = sent.on(CACHE)
  expect(ended.effectsOfType('push')).toMatchObject([{ event: { type: 'watch.failed' } }])
  expect(ended.effectsOfType('end')).toHaveLength(1)
})
expectFullCoverage(apiConvertingReadMachine)
