/**
 * Calls a function that returns a machine. Such a function usually takes the dependencies of its actions and actors,
 * which a picture does not need. So it is called with placeholders, and with empty arguments: if both machines have the
 * same states and transitions, the picture is taken not to depend on the arguments. Otherwise the user is warned.
 */

import type { AnyStateMachine } from 'xstate'
import { tryCall } from '#actor-model/base/try-call'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { InvalidInputError } from '../../common/errors.ts'
import { describeUserError } from '../../input/import-module.ts'
import { printErrorLine } from '../../output/terminal.ts'

export type MachineFactory = (...args: unknown[]) => unknown

const ADVICE = 'call the function in a file of your own, and export the machine'

/**
 * @param name `FILE#FUNCTION`, for messages.
 * @param allowsPlaceholders False if the machine's guards will run, whose results a placeholder would falsify.
 * @throws {InvalidInputError} When the function throws, or returns no machine.
 */
export function callFactory(name: string, factory: MachineFactory, allowsPlaceholders: boolean): AnyStateMachine {
  if (factory.length === 0 || !allowsPlaceholders) {
    printErrorLine(`Calling ${name} without arguments.`)
    return requireMachine(name, factory, () => factory())
  }
  const withPlaceholders = tryCreating(() => callWithPlaceholders(factory))
  const callWithEmptyObjects = () => factory(...Array.from({ length: factory.length }, () => ({})))
  const withNothing = tryCreating(() => factory()) ?? tryCreating(callWithEmptyObjects)
  if (withPlaceholders && withNothing && describeShape(withPlaceholders) === describeShape(withNothing)) {
    printErrorLine(`Calling ${name} with placeholders for its arguments.`)
    return withPlaceholders
  }
  // Empty arguments come first, because they leave the function its defaults.
  const machine = withNothing ?? withPlaceholders
  if (machine === undefined) {
    requireMachine(name, factory, () => callWithPlaceholders(factory))
    throw new InvalidInputError(`${name}: the machine depends on the function's arguments; ${ADVICE}`)
  }
  const given = machine === withNothing ? 'empty arguments' : 'placeholders for its arguments'
  printErrorLine(
    `warning: ${name} was called with ${given}, on which the picture may depend. To pass yours, ${ADVICE}.`,
  )
  return machine
}

function requireMachine(name: string, factory: MachineFactory, call: () => unknown): AnyStateMachine {
  let result: unknown
  try {
    result = call()
  } catch (error) {
    const advice = factory.length === 0 ? '' : `\nTo pass its arguments, ${ADVICE}.`
    throw new InvalidInputError(describeUserError(name, error) + advice)
  }
  rejectOtherXStateVersion(result, `${name}: the machine`)
  if (isMachine(result)) return result
  throw new InvalidInputError(`${name}: the function returns no XState 5 machine`)
}

/** Returns undefined if the call fails, or if an argument has ended up where a picture needs text, such as in an id. */
function tryCreating(call: () => unknown): AnyStateMachine | undefined {
  return tryCall(() => {
    const machine = call()
    if (!isMachine(machine) || typeof machine.id !== 'string') return undefined
    // A placeholder cannot be cloned.
    structuredClone(describeStatechart(machine))
    return machine
  })
}

/** Leaves out the labels, in which a placeholder appears under its name. */
function describeShape(machine: AnyStateMachine): string {
  const { states, transitions } = describeStatechart(machine)
  return JSON.stringify([
    states.map(({ path, type, initial }) => [path, type, initial]),
    transitions.map(({ source, targets }) => JSON.stringify([source, targets])).sort(),
  ])
}

/**
 * Each member of a placeholder, and the result of calling one, is a further placeholder. Once the function has returned,
 * a placeholder is a plain function with the member's name, so that `guard: options.isValid` is drawn as `[isValid]`.
 */
function callWithPlaceholders(factory: MachineFactory): unknown {
  let hasReturned = false
  const createPlaceholder = (name: string): unknown => {
    // Unlike an arrow function, this one can be used with `new`.
    const target = Object.defineProperty(function () {}, 'name', { value: name })
    return new Proxy(target, {
      get(_, key) {
        if (key === Symbol.toPrimitive) return () => name
        const isPlain = hasReturned || typeof key === 'symbol' || key === 'then' || key === 'prototype'
        return isPlain ? Reflect.get(target, key) : createPlaceholder(key === 'bind' ? name : key)
      },
      apply: () => createPlaceholder(name),
      construct: () => createPlaceholder(name) as object,
    })
  }
  try {
    return factory(...Array.from({ length: factory.length }, (_, i) => createPlaceholder(`argument ${i + 1}`)))
  } finally {
    hasReturned = true
  }
}
