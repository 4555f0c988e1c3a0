import { expect, test } from 'vitest'
import { dumpGoQuantity } from '#api/template-hash/go-quantity'

test.each([
  ['keeps a canonical string', '100m', 'value:(int64)100 scale:(resource.Scale)-3', 's:(string)100m'],
  ['drops a non-canonical string', '1000', 'value:(int64)1000 scale:(resource.Scale)0', 's:(string) '],
  ['a binary amount is multiplied out', '3Gi', 'value:(int64)3221225472 scale:(resource.Scale)0', 's:(string)3Gi'],
  ['an absent quantity is the zero value', undefined, 'value:(int64)0', 'Format:(resource.Format)}'],
])('%s', (_name, input, amount, text) => {
  const dump = dumpGoQuantity(input)
  expect(dump).toContain(amount)
  expect(dump).toContain(text)
})

test('a fractional binary quantity is a big decimal', () => {
  expect(dumpGoQuantity('1.5Gi')).toContain(
    '{unscaled:(big.Int){neg:(bool)false abs:(big.nat)[16106127360]} scale:(inf.Scale)1}',
  )
})
