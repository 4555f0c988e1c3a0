import { expect, test } from 'vitest'
import { CelEnvironment, toCelOptional, unwrapCelOptional } from '#api/cel/engine'

class Colour {
  readonly name: string
  constructor(name: string) {
    this.name = name
  }
  equals({ name }: Colour): boolean {
    return this.name.toLowerCase() === name.toLowerCase()
  }
}
const environment = CelEnvironment.create([
  {
    types: { 'art.Colour': Colour },
    fields: { 'art.Colour': { name: 'string' } },
    namespace: 'paint',
    functions: {
      'colour(string): art.Colour': (name: string) => new Colour(name),
      'paint.mixed(art.Colour, art.Colour): art.Colour': (a: Colour, b: Colour) => new Colour(`${a.name}${b.name}`),
      'art.Colour.thinned(int): art.Colour': () => {
        throw new Error('no water is left')
      },
    },
  },
])
const run = (expression: string, variables = {}, celEnvironment = environment) => {
  const program = celEnvironment.compile(expression)
  return 'problem' in program ? program : program.run(variables)
}

test('a library adds custom types and namespaced functions', () => {
  expect(run("colour('Red') == colour('red')")).toEqual({ value: true })
  expect(run("paint.mixed(colour('red'), colour('ish')).name")).toEqual({ value: 'redish' })
  expect(run("colour('red').hue")).toEqual({ problem: expect.stringContaining("undefined field 'hue'") })
})
test('an error thrown by a function becomes the evaluation error', () => {
  expect(run("colour('red').thinned(1)")).toEqual({ problem: 'no water is left' })
})
test('variables are type-checked, and those that share a declaration are comparable', () => {
  const car = { paint: 'art.Colour', wheels: ['list', { inches: 'int' }] } as const
  const typed = environment.withVariables({ car, other: car, spare: ['optional', 'int'], all: ['map', car] })
  const types = ['car == other', 'car.wheels[0].inches', 'spare', "all['a'].wheels"].map((expression) => {
    const program = typed.compile(expression)
    return 'problem' in program ? program.problem : program.type
  })
  expect(types).toEqual(['bool', 'int', 'optional_type(int)', 'list(object.car.wheels)'])
  expect(run('car.doors', {}, typed)).toEqual({ problem: expect.stringContaining("undefined field 'doors'") })
  expect(run('car', {}, environment)).toEqual({ problem: expect.stringContaining("undeclared reference to 'car'") })
})
test('variableType keeps container types but erases object types', () => {
  const getVariableType = (expression: string) => {
    const program = environment.withVariables({ car: { wheels: 'int' } }).compile(expression)
    return 'problem' in program ? program.problem : program.variableType
  }
  expect(['[1]', "{'a': [car]}", 'car', "'a'", "duration('1s')"].map(getVariableType)).toEqual([
    'list<int>',
    'map<string, list<dyn>>',
    'dyn',
    'string',
    'google.protobuf.Duration',
  ])
})
test('wraps and unwraps optional values', () => {
  expect(unwrapCelOptional(toCelOptional(1))).toBe(1)
  expect(unwrapCelOptional(toCelOptional(undefined))).toBeUndefined()
})
