import { expect, test } from 'vitest'
import { getPrinterColumnValue } from '#api/printers/printer-columns'

test.each(['..a'.repeat(9), "['a','a']".repeat(40)])('the evaluation of %s is bounded', (path) => {
  const object: unknown = JSON.parse(`${'{"a":'.repeat(80)}{"b":1}${'}'.repeat(80)}`)
  expect(getPrinterColumnValue(path, object)).toBe('<JSONPath visits more than 100000 values>')
  expect(getPrinterColumnValue('..a..b', object)).toBe(1)
})
