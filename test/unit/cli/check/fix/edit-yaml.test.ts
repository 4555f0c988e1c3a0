import { expect, test } from 'vitest'
import { applyJsonMergePatch } from '#api/patch/merge'
import { editYaml, parseEditableYaml } from '#cli/check/fix/edit-yaml'

function edit(text: string, patch: object, index = 0): string {
  const result = applyJsonMergePatch(parseEditableYaml(text)[index]?.toJS(), patch)
  return editYaml(text, index, 'value' in result && result.value)
}

const CASES: readonly (readonly [name: string, before: string, patch: object, after: string])[] = [
  ['a scalar', '# top\na:   1   # one\n\nb:  0x10\n', { a: 2 }, '# top\na:   2   # one\n\nb:  0x10\n'],
  ['quotes', `a: 'x'\nb: "x"\nc: x\n`, { a: 'p', b: 'q', c: 'on' }, `a: 'p'\nb: "q"\nc: "on"\n`],
  ['a repeated key', 'a: 1\na: 0o2\nb: 0o644\n', { a: 3 }, 'a: 1\na: 3\nb: 0o644\n'],
  ['an absent value', 'a:  # none\nb: 1\n', { a: { c: 1 } }, 'a: { c: 1 }  # none\nb: 1\n'],
  [
    'a block',
    'a:\n    b: 1 # b\n# c\nc: 1\n',
    { a: { d: { e: 1 } } },
    'a:\n    b: 1 # b\n    d:\n        e: 1\n# c\nc: 1\n',
  ],
  [
    'a short field',
    'a:\n  # b\n  b:\n    c: 1\n',
    { a: { n: 2, m: 1 } },
    'a:\n  "n": 2\n  m: 1\n  # b\n  b:\n    c: 1\n',
  ],
  ['after a block scalar', 'a: |\n  x\n  # y\n\n', { b: [1] }, 'a: |\n  x\n  # y\nb:\n  - 1\n\n'],
  ['no final line break', 'a: 1', { b: 2 }, 'a: 1\nb: 2'],
  ['a byte order mark', '\ufeffa:\n  b: 1\n', { a: { b: 2 } }, '\ufeffa:\n  b: 2\n'],
  ['a list item', 'a:\n- b: 1\nc: 1\n', { a: [{ b: 1, d: [2] }] }, 'a:\n- b: 1\n  d:\n  - 2\nc: 1\n'],
  ['new list items', 'a:\n  # b\n  - b\n', { a: ['a', 'b', 'c'] }, 'a:\n  - a\n  # b\n  - b\n  - c\n'],
  [
    'flow style',
    'a: {b: 1} # b\nc: {}\n',
    { a: { d: { e: 'x, y' } }, c: { f: 1 } },
    'a: {b: 1, d: { e: "x, y" }} # b\nc: { f: 1 }\n',
  ],
  ['flow style on several lines', 'a: {\n  b: 1 # b\n  }\n', { a: { c: 2 } }, 'a: {\n  c: 2,\n  b: 1 # b\n  }\n'],
  ['a removal', 'a: 1\nb:\n  c: 1 # c\n# d\nd: 1\n', { b: null }, 'a: 1\n# d\nd: 1\n'],
  ['a removal from the first line', 'a: 1\nb: 1\n', { a: null }, 'b: 1\n'],
  ['a removal after a dash', '# a\na:\n- b: 1\n  c: 1\n', { a: [{ c: 1 }] }, '# a\na:\n- c: 1\n'],
  ['a removal of the only field', 'a:\n  b: 1\n', { a: { b: null } }, 'a: {}\n'],
  ['a list that becomes a scalar', 'a:\n- 1\nb: 1\n', { a: 2 }, 'a: 2\nb: 1\n'],
  ['a removal in flow style', 'a: { b: 1, c: 2, d: 3 }\n', { a: { b: null, d: null } }, 'a: { c: 2 }\n'],
  [
    'JSON',
    '{\n\t"a": 1,\n\t"b": 1\n}\n',
    { c: { d: 'x' } },
    '{\n\t"a": 1,\n\t"c": {\n\t\t"d": "x"\n\t},\n\t"b": 1\n}\n',
  ],
  ['a removal from JSON', '{\n  "a": 1,\n  "b": 1\n}\n', { b: null }, '{\n  "a": 1\n}\n'],
  ['JSON on one line', '{"a":"x"}', { a: 'z', b: { c: 'x' } }, '{"a":"z", "b": { "c": "x" }}'],
  ['an alias', 'a: &x { b: 1 }\nc: *x\n', { c: { d: 2 } }, 'a: &x { b: 1 }\nc: { <<: *x, d: 2 }\n'],
  ['a merged field', 'a: &x { b: 1 }\nc:\n  <<: *x\n', { c: { b: 2 } }, 'a: &x { b: 1 }\nc:\n  <<: *x\n  b: 2\n'],
  ['an anchor and all its aliases', 'a: &x 1\nb: *x\n', { a: 2, b: 2 }, 'a: &x 2\nb: *x\n'],
  ['an anchor but not its alias', 'a: &x 1\nb: *x\n', { a: 2 }, 'a: &x 2\nb: 1\n'],
]

test.each(CASES)('edits %s, with either line ending', (_name, before, patch, after) => {
  expect(edit(before, patch)).toBe(after)
  if (before.includes('\n')) expect(edit(before.replaceAll('\n', '\r\n'), patch)).toBe(after.replaceAll('\n', '\r\n'))
})

test('leaves the other documents alone', () => {
  expect(edit('---\na:   1\n--- # two\na: 1\n...\n---\n', { b: 2 }, 1)).toBe(
    '---\na:   1\n--- # two\na: 1\nb: 2\n...\n---\n',
  )
})

test.each([
  ['a field that would leak through a merge key', 'a: &x { b: 1 }\nc:\n  <<: *x\n', { a: { d: 1 } }],
  ['the removal of an anchor that is in use', 'a: &x 1\nb: *x\n', { a: null }],
])('refuses %s', (_name, text, patch) => {
  expect(() => edit(text, patch)).toThrow(/anchor/)
})
