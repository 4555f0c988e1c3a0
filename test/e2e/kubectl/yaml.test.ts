/** Every parser of YAML reads values that are indented too little as the real kubectl does, and refuses what it refuses. */
import { spawnSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { tryCall } from '#actor-model/base/try-call'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { parseYamlInput } from '#base/encoding/syntax-errors'
import { parseYamlBody } from '#machines/control-plane/kube-apiserver/http/yaml/parse'
import { readManifests, readUnvalidatedManifests } from '#manifests/manifests'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const PROFILE = getApiProfile(resolveFeatures(resolveClusterOptions({})))
const HEAD = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\nspec:\n'

const ACCEPTED: Record<string, string> = {
  'a script in the column of its dash': "  command:\n    - '\n    echo started;\n    sleep 3600\n    '\n  next: 1\n",
  'single quotes in the first column': "  a: 'it''s\nx\n\ny'\n  b: 2\n",
  'double quotes with escapes': '  a: "x\\\n  y \\"\n\\ z\n"\n  b: 2\n',
  'an escaped line break before blank lines': '  a: "x \\\n\n    y\\\n  \n\n    z\\\\\n\n    ."\n',
  'the same with too little indentation': '  a: ["x\\\r\n\r\ny"]\n',
  'quoted lines that look like other things': '  a: "x\n# y\n- z\nb: c\n["\n  e: 2\n',
  'a quoted value with a tab': "  a: 'x\n\ty'\n",
  'a quoted value on its own line': "  a:\n    'x\ny'\n  b: 2\n",
  'a list in the column of its key': '  a: [\n  x,\n  z\n  ]\n  b: 2\n',
  'a list in the first column': '  a:\n    b: [x,\nz,\n] # ]\n    c: 1\n  d: 2\n',
  'JSON from a template': '  a: {\n  "b": [\n    1,\n    {"c": "]"}\n  ]\n}\n  d: 2\n',
  'a plain value that continues in brackets': "  a: [it's\nlong, {b:\nc}]\n  d: 2\n",
  'a comment with a quote in brackets': "  a: [x, # it's\nz]\n  b: 2\n",
  'an anchor and a tag': '  a: &list [x,\nz]\n  b: *list\n  c: !!str "x\nz"\n',
  'a quoted key': '  "a b": [x,\nz]\n  \'c\': "x\nz"\n',
  'items of nested lists': '  a:\n  - - [x,\nz]\n    - "x\nz"\n  - b: {c: 1,\nd: 2}\n    e: 3\n',
  'a block after such a value': '  a: "x\nz"\n  b: |\n    "x\n     [z\n  c: |2\n      x\n  d: x\n    z\n',
  'Windows line ends': '  a: "x\r\nz"\r\n  b: [x,\r\nz]\r\n  c: 1\r\n',
}
const REFUSED: Record<string, string> = {
  'a plain value in the column of its key': '  a: x\n  z\n  b: 2\n',
  'a block in the column of its key': '  a: |\n  x\n  b: 2\n',
  'a list that starts in the column of its key': '  a:\n  [x]\n  b: 2\n',
  'a missing quote': '  a: "x\n  b: 2\n',
  'a missing quote before another': '  a: "x\n  b: "z"\n',
  'a missing bracket': '  a: [x,\n  b: 2\n',
  'the wrong bracket': '  a: [x,\nz}\n',
  'a block list in brackets': '  a: [\n  - x\n  ]\n',
  'text after the quote': '  a: "x\nz" b\n',
  'a key of two lines': '  "a\nb": 1\n',
  'the end of the document in quotes': '  a: "x\n...\nz"\n',
  'a key that is indented wrongly afterwards': '  a: [x,\nz]\n   b: 2\n',
}

const getSpec = (object: unknown): unknown => (object as { spec?: unknown } | undefined)?.spec

/** Each returns undefined for text that it refuses. */
const PARSERS: Record<string, (text: string) => unknown> = {
  manifests: (text) => readManifests(text, 'a.yaml', PROFILE).objects[0]?.object,
  charts: (text) => tryCall(() => readUnvalidatedManifests(text, PROFILE, 'default')[0]?.object),
  requests: (text) => (parseYamlBody(text) as { value?: unknown }).value,
  'values and patches': (text) => tryCall(() => parseYamlInput(text, { version: '1.1' })),
}

describe.each([
  ['accepts', ACCEPTED, 0],
  ['refuses', REFUSED, 1],
])('like kubectl, each parser %s', (_, specs, exitCode) => {
  test.for(Object.entries(specs))('%s', ([, spec], context) => {
    const input = HEAD + spec
    const real = spawnSync('kubectl', ['label', '--local', '-f', '-', '-o', 'json', 'a=b'], { input, encoding: 'utf8' })
    skipUnlessInstalled(context, 'kubectl', real.error === undefined)
    expect(real.status, real.stderr).toBe(exitCode)
    const expected = exitCode === 0 ? getSpec(JSON.parse(real.stdout)) : undefined
    for (const [name, parse] of Object.entries(PARSERS)) expect(getSpec(parse(input)), name).toEqual(expected)
  })
})

test.each([
  ['a missing quote where it is missing', '  a: "x\n  b: 1\n  c: "z"\n', 5],
  ['a later mistake where it is', '  a: "x\nz"\n  b: 1\n  c: "\\q"\n', 8],
  ['a mistake in a later document where it is', '  a: [x,\nz]\n---\na: "\\q"\n', 8],
])('a manifest reports %s', (_, spec, line) => {
  expect(readManifests(HEAD + spec, 'a.yaml', PROFILE).problems[0]?.line).toBe(line)
})
