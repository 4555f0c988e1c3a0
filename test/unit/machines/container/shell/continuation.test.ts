import { expect, test } from 'vitest'
import { splitCompleteLines } from '#machines/container/shell/continuation'

test.each([
  '',
  '\n',
  'a',
  'a &\n',
  'a # \\\n',
  'a \\\\\n',
  'fi\n',
  'if a; fi\n',
  'a >\n',
  'for\n',
  'a && ;\n',
  '( )\n',
  'fi "\n',
])('%j runs or fails at once', (text) => expect(splitCompleteLines(text)).toEqual({ complete: text, pending: '' }))

test.each([
  'if\n',
  'a; b &&\n',
  'a |',
  'a "\n',
  'a \\\n',
  'a <<E\nb\n',
  'f()\n',
  '((1 +\n',
  '[[ a &&\n',
  'a=(1\n',
  'for ((;;))\n',
])('%j waits for more, unlike the line before it', (pending) => {
  for (const complete of ['', 'first\n', 'first\nsecond\n'])
    expect(splitCompleteLines(complete + pending)).toEqual({ complete, pending })
})

test('a command that ends on the line of an incomplete one waits too', () => {
  expect(splitCompleteLines('{\na; }; if\n')).toEqual({ complete: '', pending: '{\na; }; if\n' })
})

test('a command that never ends cannot grow without a limit', () => {
  expect(() => splitCompleteLines(`"${'a'.repeat(10_000_000)}`)).toThrow('characters in a script')
})
