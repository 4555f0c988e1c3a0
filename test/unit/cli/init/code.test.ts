import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { quote } from '#cli/init/code'

test.each(["'; exit(); '", '\\', "\\'", '`${exit()}`', '\nexit()', '\rexit()', '\u2028exit()', 'é😀\0'])(
  'the text %j stays one string, and ends no comment',
  (text) => {
    expect(runInNewContext(`${quote(text)} // ${quote(text)}`)).toBe(text)
  },
)
