import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { TimestampTranslator } from '#cli/testing/operator/timestamps'
import type { ApiResponse } from '#protocol/api'

const simulated = (time: string): string => `2026-01-01T00:${time}Z`
const real = (time: string): string => `2030-06-01T12:${time}Z`

let nowMs = Date.parse(real('10:00'))
const translator = new TimestampTranslator(Date.parse(simulated('01:00')), () => nowMs)
nowMs += 2_000
translator.advance(Date.parse(simulated('20:00')))
nowMs += 5_000

const translate = (fields: object, includesStatus = true) =>
  translator.translate({ type: 'api.response', ...fields }, includesStatus) as ApiResponse

const pod = {
  metadata: {
    creationTimestamp: simulated('00:20'),
    deletionTimestamp: simulated('19:30'),
    deletionGracePeriodSeconds: 30,
  },
  status: { conditions: [{ lastTransitionTime: simulated('15:00') }] },
}
const translated = {
  metadata: { creationTimestamp: real('09:20'), deletionTimestamp: real('10:32'), deletionGracePeriodSeconds: 30 },
  status: { conditions: [{ lastTransitionTime: real('10:02') }] },
}

test('objects, lists and watch events show the real time at which each timestamp was set', () => {
  expect(translate({ object: pod }).object).toEqual(translated)
  expect(translate({ list: { objects: SortedMap.of([['a', pod]]) } }).list?.objects.values()).toEqual([translated])
  expect(translate({ type: 'watch.events', changes: [{ object: pod }] })).toMatchObject({
    changes: [{ object: translated }],
  })
})

test('a status that the operator writes is left alone', () => {
  expect(translate({ object: pod }, false).object).toEqual({ ...translated, status: pod.status })
})
