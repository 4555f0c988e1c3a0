/**
 * Generates the mutants of a system. A mutant is a copy with one mechanical change, such as `>` in place of `>=`, or a
 * statement left out. Nobody chooses the changes, so they favour no tool.
 */
import { readFileSync } from 'node:fs'
import { type ESTree, parseSync, transformSync } from 'rolldown/utils'
import { uniqueBy } from '#actor-model/base/collections'
import type { Specification, System } from './specification.ts'

export type CreateSystem = () => System

export interface Mutant {
  /** The changed line, before and after. */
  readonly description: string
  readonly create: CreateSystem
}

interface Edit {
  readonly node: ESTree.Span
  readonly text: string
}

const OTHER_OPERATORS: Readonly<Record<string, readonly string[]>> = {
  '<': ['<=', '>='],
  '<=': ['<', '>'],
  '>': ['>=', '<='],
  '>=': ['>', '<'],
  '===': ['!=='],
  '!==': ['==='],
  '+': ['-'],
  '-': ['+'],
  '+=': ['-=', '='],
  '-=': ['+=', '='],
  '&&': ['||'],
  '||': ['&&'],
}

/** A number of at least this size is a delay, which is halved and doubled. A smaller number is changed by one. */
const MIN_DELAY_MS = 1_000

export const loadOriginal = (specification: Specification): CreateSystem => compile(readJavaScript(specification))

export function listMutants(specification: Specification): Mutant[] {
  const source = readJavaScript(specification)
  const edits = listNodes(parseSync('system.js', source).program).flatMap((node) => listEdits(source, node))
  const apply = ({ node, text }: Edit): string => source.slice(0, node.start) + text + source.slice(node.end)
  return uniqueBy(edits, apply).map((edit) => {
    const lineIndex = source.slice(0, edit.node.start).split('\n').length - 1
    const getLine = (text: string) => text.split('\n')[lineIndex]?.trim()
    return { description: `${getLine(source)} → ${getLine(apply(edit))}`, create: compile(apply(edit)) }
  })
}

function listEdits(source: string, node: ESTree.Node): Edit[] {
  const read = ({ start, end }: ESTree.Span): string => source.slice(start, end)
  const replace = (target: ESTree.Span, texts: readonly unknown[]): Edit[] =>
    texts.map((text) => ({ node: target, text: String(text) }))
  switch (node.type) {
    case 'IfStatement':
    case 'ConditionalExpression':
      return replace(node.test, [`!(${read(node.test)})`, true, false])
    case 'ExpressionStatement':
    case 'ContinueStatement':
      return replace(node, [';'])
    case 'ReturnStatement':
      return node.argument === null ? replace(node, [';']) : []
    case 'Literal':
      return replace(node, listOtherValues(node.value))
    case 'AssignmentExpression':
    case 'BinaryExpression':
    case 'LogicalExpression': {
      const [left, right] = [read(node.left), read(node.right)]
      const swapped = (OTHER_OPERATORS[node.operator] ?? []).map((operator) => `${left} ${operator} ${right}`)
      return replace(node, node.type === 'LogicalExpression' ? [...swapped, left, right] : swapped)
    }
    default:
      return []
  }
}

function listOtherValues(value: unknown): unknown[] {
  if (typeof value === 'boolean') return [!value]
  if (typeof value !== 'number') return []
  return value >= MIN_DELAY_MS ? [value / 2, value * 2] : [value - 1, value + 1]
}

function listNodes(node: ESTree.Node): ESTree.Node[] {
  const children: ESTree.Node[] = Object.values(node)
    .flat()
    .filter((child) => typeof child?.type === 'string')
  return [node, ...children.flatMap(listNodes)]
}

function readJavaScript({ name }: Specification): string {
  const file = `systems/${name}.ts`
  return transformSync(file, readFileSync(new URL(file, import.meta.url), 'utf8')).code
}

/** The file of a system exports one class, and imports nothing. */
function compile(source: string): CreateSystem {
  const Class: new () => System = new Function(source.replace('export class', 'return class'))()
  return () => new Class()
}
