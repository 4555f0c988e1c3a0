import { expect, test } from 'vitest'
import { findJsonSyntaxError } from '#machines/control-plane/kube-apiserver/http/json-error'

test('returns no error for valid JSON', () => {
  for (const text of ['{"a":[1,-2.5e+3,"\\u00e9\\n",true,null,{}],"b":[]}', ' 0 ', '"x"'])
    expect(findJsonSyntaxError(text)).toBeUndefined()
})
test.each([
  ['', 'unexpected end of JSON input'],
  ['{"a":', 'unexpected end of JSON input'],
  ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
  ['{a:1}', "invalid character 'a' looking for beginning of object key string"],
  ['{"a" 1}', "invalid character '1' after object key"],
  ['{"a":1 "b":2}', `invalid character '"' after object key:value pair`],
  ['[1 2]', "invalid character '2' after array element"],
  ['{} x', "invalid character 'x' after top-level value"],
  ["'a'", "invalid character '\\'' looking for beginning of value"],
  ['"a\nb"', "invalid character '\\n' in string literal"],
  ['"\\x"', "invalid character 'x' in string escape code"],
  ['"\\u12g4"', "invalid character 'g' in \\u hexadecimal character escape"],
  ['trap', "invalid character 'a' in literal true (expecting 'u')"],
  ['-a', "invalid character 'a' in numeric literal"],
  ['1.x', "invalid character 'x' after decimal point in numeric literal"],
  ['1ex', "invalid character 'x' in exponent of numeric literal"],
  ['01', "invalid character '1' after top-level value"],
])('%s', (text, message) => {
  expect(findJsonSyntaxError(text)).toBe(message)
})
