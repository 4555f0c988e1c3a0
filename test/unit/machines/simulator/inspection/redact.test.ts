import { expect, test } from 'vitest'
import { SecretRedactor } from '#inspection/redact'
import type { ApiObject } from '#protocol/objects'

function redact(value: string, text: string): string {
  const redactor = new SecretRedactor()
  redactor.learnSecret({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'a' },
    stringData: { value },
  } as ApiObject)
  return redactor.redactText(text)
}

test.each(['true', 'false', 'False', 'null', 'undefined', 'false\n', '1', 'default', 'Running'])(
  'the value %j of a Secret does not hide what the simulator prints itself',
  (value) => {
    const text = 'Pod default/a: ready = false (was true), phase = Running, restarts = 1, Ready=False, null, undefined'
    expect(redact(value, text)).toBe(text)
  },
)

test.each(['true-4417', 'falsehood', 'default-4417', 'RunningMan', '4417'])('the value %s is hidden', (value) => {
  expect(redact(value, `it is ${value}.`)).toBe('it is <redacted>.')
})
