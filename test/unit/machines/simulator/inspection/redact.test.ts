import { expect, test } from 'vitest'
import { SecretRedactor } from '#inspection/redact'
import type { ApiObject } from '#protocol/objects'

function redact(value: string, text: string): string {
  const redactor = new SecretRedactor()
  redactor.learnObject({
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

test.each([
  ['postgres://me:p@ss@db/a@b', 'postgres://me:<redacted>@db/a@b'],
  ['postgres://me:hunter…', 'postgres://me:<redacted>…'],
  ['postgres://me:1234@d…', 'postgres://me:<redacted>@d…'],
  ['eyJhbGci.eyJzdWIi…', '<redacted>…'],
  ['jdbc:mysql://db/a?user=me&password=abc&ssl=1', 'jdbc:mysql://db/a?user=me&password=<redacted>&ssl=1'],
  ['http://web:80… http://web:8080?to=me@example.com mysql://db?password=$(A)', undefined],
  ['redis://:x@cache', 'redis://:<redacted>@cache'],
  ['postgres://me:$(PASSWORD)@db', undefined],
  ['postgres://me:$PASSWORD@db', undefined],
  ['ssh://git@host:22 http://host:80/a@b docker://web:1@sha256:ab', undefined],
])('only a password is hidden in %s', (text, expected = text) => {
  expect(redact('', text)).toBe(expected)
  expect(redact('', expected)).toBe(expected)
})

test('JSON keeps an identifier, but not free text in a field of the same name', () => {
  const redactor = new SecretRedactor()
  for (const value of ['Ready', 'a"b"c']) redactor.addValue(value)
  expect(redactor.redactData({ type: 'Ready', reason: 'not Ready', text: 'Ready' })).toEqual({
    type: 'Ready',
    reason: 'not <redacted>',
    text: '<redacted>',
  })
  expect(redactor.redactData(['a"b"c'])).toEqual(['<redacted>'])
})

test('a copy knows what its parent knew, and teaches it nothing', () => {
  const parent = new SecretRedactor()
  parent.merge({ secrets: ['first'], names: ['second-db'] })
  const copy = new SecretRedactor(parent)
  expect(copy.redactText('seco…')).toBe('seco…')
  copy.addValue('second')
  expect(copy.redactText('seco…')).toBe('<redacted>…')
  expect(copy.redactText('first second second-db')).toBe('<redacted> <redacted> second-db')
  expect(parent.redactText('first second')).toBe('<redacted> second')
})
