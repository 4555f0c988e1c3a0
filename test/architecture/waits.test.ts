/** Every timer of a built-in machine says what it waits for, so that no picture shows the name of an event. */
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import { builtInMachines } from '#machines/catalogue'
import { findDeclaredWait } from '#runtime/cluster-state/queries/timer-reasons'
import { listProjectFiles, readText } from '#test/support/repository-files'

const sources = listProjectFiles()
  .filter((path) => /^machines\/(?!actor-model).*\.ts$/.test(path))
  .map((path) => ({ path, text: readText(path) }))

/** Matches a call of `setTimer`, up to the type of its event or the name of the variable that has the event. */
const TIMER_CALL = /\bsetTimer(?:<.*?>)?\((?:[^\n]*, (?<variable>event|due)\)|.{0,250}?\btype: '(?<type>[\w.]+)')?/gs

const timerCalls = sources.flatMap(({ path, text }) =>
  [...text.matchAll(TIMER_CALL)].map(({ groups: { variable, type } = {} }) => {
    const declaration = new RegExp(`const ${variable}: .*?type: '([\\w.]+)'`).exec(text)
    return { path, type: type ?? declaration?.[1] }
  }),
)

function listTimers(machine: AnyStateMachine): string[] {
  const delays = listAllStateNodes(machine.root as AnyStateNode).flatMap(({ after }) =>
    after.map(({ delay }) => `${delay}`),
  )
  const events = machine.events.filter((event) => timerCalls.some(({ type }) => type === event))
  return [...new Set([...delays, ...events])]
}

test('the event of every call of setTimer is known, and some machine has its reason', () => {
  const isDeclared = (type = ''): boolean => builtInMachines.some((machine) => findDeclaredWait(machine, type))
  expect(timerCalls.length).toBeGreaterThan(40)
  expect(timerCalls.filter(({ type }) => !isDeclared(type))).toEqual([])
})

test('every delay and every event of a timer has a reason', () => {
  const missing = builtInMachines.flatMap((machine) =>
    listTimers(machine).flatMap((name) => (findDeclaredWait(machine, name) ? [] : `${machine.id}: ${name}`)),
  )
  expect(missing).toEqual([])
})

test('every reason belongs to a timer, and is a phrase in plain words', () => {
  const wrong = builtInMachines.flatMap((machine) =>
    Object.entries(machine.root.meta?.waits ?? {}).flatMap(([name, reason]) => {
      const isPlain = typeof reason !== 'string' || !/[.,]/.test(reason)
      const isTimer = listTimers(machine).includes(name) || timerCalls.some(({ type }) => type === name)
      return isPlain && isTimer ? [] : `${machine.id}: ${name}`
    }),
  )
  expect(wrong).toEqual([])
})

test('every controller that delays a key says why', () => {
  const delaysKey = /finishSync\(\s*context,\s*'done',|\brequeueAfterMs:|\bkey(: \w+)?, afterMs\b/
  const folders = sources
    .filter(({ path, text }) => !path.startsWith('machines/shared/') && delaysKey.test(text))
    .map(({ path }) => dirname(path))
  const hasReason = (folder: string): boolean =>
    sources.some(({ path, text }) => dirname(path) === folder && text.includes('requeueReason:'))
  expect(folders.length).toBeGreaterThan(10)
  expect(folders.filter((folder) => !hasReason(folder))).toEqual([])
})
