/** Expected values were recorded from kube-apiserver 1.32.3. */
import { expect, test } from 'vitest'
import { getTableColumns } from '#api/printers/columns'
import { printCustomResource } from '#api/printers/custom-resource-row'
import type { ResourceInfo } from '#api/schema/schema'

const object = {
  apiVersion: 'example.com/v1',
  kind: 'Gadget',
  metadata: { name: 'one', labels: { 'example.com/tier': 'gold' } },
  spec: {
    parts: [
      { name: 'a', size: 1 },
      { name: 'b', size: 2, on: true },
    ],
    ratio: 1.5,
    nested: [[], [1]],
    map: { z: '<', a: 1 },
    none: null,
    large: 12345678,
    small: 1e-5,
  },
}
const resourceWith = (...paths: string[]) =>
  ({
    printerColumns: paths.map((jsonPath) => ({ name: 'Value', type: 'string', jsonPath })),
  }) as unknown as ResourceInfo

test.each([
  ['.metadata.labels.example\\.com/tier', 'gold'],
  [".metadata.labels['example\\.com/tier']", 'gold'],
  [".metadata.labels['example.com/tier']", null],
  ['.spec.parts[-1:].name', 'b'],
  ['.spec.parts[-1].name', 'b'],
  ['.spec.parts[-2].name', 'a'],
  ['.spec.parts[0].name', 'a'],
  ['.spec.parts[*].name', 'a'],
  ['.spec.parts[1,0].name', 'b'],
  ['.spec.parts[0:5].name', null],
  ['.spec.parts[2].name', null],
  ['.spec.parts[::2].on', null],
  ['.spec.parts[::0].name', null],
  ['.spec.parts[?(@.name!="a")].name', 'b'],
  [".spec.parts[?(@.name == 'b')].size", '2'],
  ['.spec.parts[?(@.name=="x)]")].size', null],
  ['.spec.parts[?(@.name=b)].size', null],
  ['.spec.parts[?(@.size>1)].name', 'b'],
  ['.spec.parts[?(@.size>=1)].name', 'a'],
  ['.spec.parts[?(@.size<1)].name', null],
  ['.spec.parts[?(@.size<=1)].name', 'a'],
  ['.spec.parts[?(@.size=="1")].name', null],
  ['.spec.parts[?(@.size>1.5)].name', null],
  ['.spec.parts[?(@.on)].name', 'b'],
  ['.spec.parts[?(@.on==true)].name', 'b'],
  ['.spec.parts.length', null],
  ['.spec.parts.*.name', 'a'],
  [".spec['missing','ratio']", '1.5'],
  ['.spec..size', '1'],
  ['..on', 'true'],
  ['.spec.ratio[0]', null],
  ['.spec.nested[*][*]', null],
  ['.spec.nested', '[[],[1]]'],
  ['.spec.map', '{"a":1,"z":"\\u003c"}'],
  ['.spec.none', '<no value>'],
  ['.spec.large', '12345678'],
  ['.spec.small', '1e-05'],
  ['.spec.constructor', null],
])('column %s shows %j', (path, cell) => {
  expect(printCustomResource(resourceWith(path), object, 0)).toEqual(['one', cell])
})

test.each(['.spec.parts[', '.spec["ratio"]', '.spec.a,.spec.b', '.spec.parts[?(@.on]', '.spec....size'])(
  'the table ends before the malformed path %s',
  (path) => {
    const resource = resourceWith('.spec.ratio', path, '.spec.ratio')
    expect(getTableColumns(resource)).toHaveLength(2)
    expect(printCustomResource(resource, object, 0)).toEqual(['one', '1.5'])
  },
)
