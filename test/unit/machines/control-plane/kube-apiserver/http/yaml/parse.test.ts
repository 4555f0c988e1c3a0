import { expect, test } from 'vitest'
import { parseYamlBody } from '#machines/control-plane/kube-apiserver/http/yaml/parse'

/** Invalid YAML documents and the errors that sigs.k8s.io/yaml v1.4.0 returns for them. */
const invalidDocuments: readonly (readonly [text: string, error: string])[] = [
  ['a: [', 'yaml: line 1: did not find expected node content'],
  ['a: [1, 2\n', "yaml: line 1: did not find expected ',' or ']'"],
  ['kind: ConfigMap\ndata: {a: b\n', "yaml: line 2: did not find expected ',' or '}'"],
  ['a: b: c\n', 'yaml: mapping values are not allowed in this context'],
  ['kind: ConfigMap\n foo: bar\n', 'yaml: line 2: mapping values are not allowed in this context'],
  ['kind: ConfigMap\n\tfoo: bar\n', 'yaml: line 2: found a tab character that violates indentation'],
  ['metadata:\n\tname: x\n', 'yaml: line 2: found character that cannot start any token'],
  ['a: @b\n', 'yaml: found character that cannot start any token'],
  ['a: "\\q"\n', 'yaml: found unknown escape character'],
  ['a: "b\n', 'yaml: line 2: found unexpected end of stream'],
  ["'", 'yaml: found unexpected end of stream'],
  ['a: b\nc\nd: e\n', "yaml: line 3: could not find expected ':'"],
  ['a: b\nc\n', "yaml: line 3: could not find expected ':'"],
  ['metadata:\n  name: a\n  labels\n  x: y\n', "yaml: line 4: could not find expected ':'"],
  ['a:\n  b: c\n d: e\n', 'yaml: line 2: did not find expected key'],
  ['a: b\n- c\n', 'yaml: line 1: did not find expected key'],
  ['a:\n - b\n c: d\n', "yaml: line 2: did not find expected '-' indicator"],
  ['a: ]\n', 'yaml: did not find expected node content'],
  ['a: [b]]\n', 'yaml: did not find expected key'],
  ['b: - c\n', 'yaml: block sequence entries are not allowed in this context'],
  ['a: >-x\n', 'yaml: did not find expected comment or line break'],
  ['a: *x\n', "yaml: unknown anchor 'x' referenced"],
]
test.each(invalidDocuments)('%j is rejected with the go-yaml error', (text, error) => {
  expect(parseYamlBody(text)).toEqual({ error })
})

test('scalars are parsed as in Go: timestamps and base-60 numbers are strings', () => {
  const text = 'on: 2020-01-01\nports: 1:30\nyes: no\nmode: 0644\n---\nsecond: document\n'
  expect(parseYamlBody(text)).toMatchObject({ value: { true: false, ports: '1:30', mode: 420 } })
  expect(parseYamlBody('date: 2020-01-01')).toEqual({ value: { date: '2020-01-01' }, duplicateKeyErrors: [] })
})
test('the last duplicate key wins and is reported with its line', () => {
  const text = 'a:\n  b: 1\n  b:\n    c: 2\n1: v\n1: w\n'
  const duplicateKeyErrors = ['line 4: key "b" already set in map', 'line 6: key 1 already set in map']
  expect(parseYamlBody(text)).toEqual({ value: { a: { b: { c: 2 } }, 1: 'w' }, duplicateKeyErrors })
})
