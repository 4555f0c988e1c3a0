import { expect, test } from 'vitest'
import { formatWarningHeader } from '#machines/control-plane/kube-apiserver/http/response/warning-header'

test('duplicate warnings are sent once', () => {
  expect(formatWarningHeader(['a "b"', 'c', 'c'])).toBe('299 - "a \\"b\\"", 299 - "c"')
})

test('over the total limit, warnings are truncated and the last ones dropped', () => {
  const long = Array.from({ length: 20 }, (_, i) => `${i}`.padEnd(300, '.'))
  const entries = formatWarningHeader(long).split(', ')
  expect(entries).toHaveLength(16)
  expect(entries[15]).toBe(`299 - "${'15'.padEnd(256, '.')}"`)
})
