/**
 * Moves the unit from an option's name into its value: `bootMs: 2_000` becomes `bootTime: '2s'`. The simulator's own
 * types have fields of the same names, so a key is ported only where its surroundings show that it is an option. Its
 * profiles look like the old entries of `images`, so leave out `machines/node` and the unit tests of that folder.
 */
import ts from 'typescript'
import { formatElapsedTime, toMilliseconds } from '#runtime/base/options/duration'
import { type Editor, getCalledName, type PortingRule } from '../rule.ts'

type Property = ts.PropertyAssignment | ts.ShorthandPropertyAssignment
type Format = (value: ts.Expression) => string

const isProperty = (node: ts.Node): node is Property =>
  ts.isPropertyAssignment(node) || ts.isShorthandPropertyAssignment(node)
const getKey = ({ name }: Property): string => name.getText().replaceAll(/['"]/g, '')
const getValue = (property: Property): ts.Expression =>
  ts.isPropertyAssignment(property) ? property.initializer : property.name

function findField(object: ts.Node, key: string): ts.Expression | undefined {
  if (!ts.isObjectLiteralExpression(object)) return undefined
  const property = object.properties.filter(isProperty).find((each) => getKey(each) === key)
  return property && getValue(property)
}

const hasField = (object: ts.Node, keys: string): boolean => keys.split(' ').some((key) => findField(object, key))

function isArgumentOf({ parent }: ts.Node, calls: RegExp): boolean {
  return ts.isCallExpression(parent) && calls.test(getCalledName(parent) ?? '')
}

const isValueOf = ({ parent }: ts.Node, key: string): boolean => isProperty(parent) && getKey(parent) === key

/** Returns the value of a number, or of a product of numbers such as `256 * 2 ** 20`. */
function evaluate(node: ts.Expression): number | undefined {
  if (ts.isNumericLiteral(node)) return Number(node.text)
  if (ts.isParenthesizedExpression(node)) return evaluate(node.expression)
  if (!ts.isBinaryExpression(node)) return undefined
  const left = evaluate(node.left)
  const right = evaluate(node.right)
  if (left === undefined || right === undefined) return undefined
  if (node.operatorToken.kind === ts.SyntaxKind.AsteriskToken) return left * right
  return node.operatorToken.kind === ts.SyntaxKind.AsteriskAsteriskToken ? left ** right : undefined
}

const keep: Format = (value) => value.getText()

/** Milliseconds stay valid, so a value becomes text only if that is exact and short. */
const asDuration: Format = (value) => {
  const ms = evaluate(value)
  if (ms === undefined || ms === 0) return value.getText()
  const text = formatElapsedTime(ms)
  const isShort = text.split(/[a-z]+/).length <= 3
  return isShort && toMilliseconds(text) === ms ? `'${text}'` : value.getText()
}

const withUnit =
  (unit: string): Format =>
  (value) => {
    const amount = evaluate(value)
    return amount === undefined ? `\`\${${value.getText()}}${unit}\`` : `'${amount}${unit}'`
  }

const SIZE_UNITS = Object.entries({ Gi: 2 ** 30, G: 1e9, Mi: 2 ** 20, M: 1e6, Ki: 2 ** 10, k: 1e3 })
const asSize: Format = (value) => {
  const bytes = evaluate(value)
  if (bytes === undefined) return `String(${value.getText()})`
  const [unit, factor] = SIZE_UNITS.find(([, size]) => bytes > 0 && bytes % size === 0) ?? ['', 1]
  return `'${bytes / factor}${unit}'`
}

function rewrite(editor: Editor, property: Property, key: string, format: Format): void {
  const value = getValue(property)
  const text = format(value)
  if (ts.isShorthandPropertyAssignment(property)) return editor.replace(property, `${key}: ${text}`)
  editor.replace(property.name, key)
  if (text !== value.getText()) editor.replace(value, text)
}

const isClusterOptions = (object: ts.Node): boolean =>
  isArgumentOf(object, /^(createCluster|scenario|scenarioTest|defineConfig|resolveClusterOptions|startServer)$/) ||
  hasField(object, 'nodes nodePools controlPlanes apiOnly images') ||
  isValueOf(object, 'cluster')

function isLatency(object: ts.Node): boolean {
  const latencies = ts.findAncestor(object, (node) => node.parent !== undefined && isValueOf(node, 'latencies'))
  return latencies !== undefined && isClusterOptions(latencies.parent.parent)
}

const isDiagramOptions = (object: ts.Node): boolean =>
  isArgumentOf(object, /^(draw[A-Z]\w+|createStatechartRunOverlay|select(Sequence|Timeline)|createArchitectureView)$/)
const isFaultProfile = (object: ts.Node): boolean => hasField(object, 'kinds') || isValueOf(object, 'faultProfile')
const isPeriodicOptions = (object: ts.Node): boolean => isArgumentOf(object, /^periodic$/)
const isTestOptions = (object: ts.Node): boolean =>
  isArgumentOf(object, /^(scenarioTest|testModel|runModel|operatorTest)$/) ||
  hasField(object, 'machine events setup seeds faults')

/** An entry of `images`, or a part of one that is spread into it. */
const isImageEntry = (object: ts.Node): boolean =>
  hasField(object, 'image readyAfterMs requestCpuMs onTerm exits dependsOn') && !hasField(object, 'type')

function isInListOf(key: string): (object: ts.Node) => boolean {
  return ({ parent }) => ts.isArrayLiteralExpression(parent) && isValueOf(parent, key)
}

type Renaming = readonly [from: string, to: string, format: Format, applies: (object: ts.Node) => boolean]
const RENAMINGS: readonly Renaming[] = [
  ['sizeBytes', 'size', asSize, isImageEntry],
  ['pullMs', 'pullTime', asDuration, isImageEntry],
  ['startMs', 'startAfter', asDuration, isImageEntry],
  ['readyAfterMs', 'readyAfter', asDuration, isImageEntry],
  ['memoryBytes', 'memory', asSize, isImageEntry],
  ['diskBytes', 'disk', asSize, isImageEntry],
  ['cpuMillis', 'cpu', withUnit('m'), isImageEntry],
  ['requestMs', 'requestTime', asDuration, isImageEntry],
  ['requestCpuMs', 'cpuPerRequest', asDuration, isImageEntry],
  ['afterMs', 'after', asDuration, (object) => hasField(object, 'is') || isInListOf('logs')(object)],
  ['timeoutMs', 'timeout', asDuration, (object) => hasField(object, 'url')],
  ['diskMs', 'diskTime', asDuration, isClusterOptions],
  ['bootMs', 'bootTime', asDuration, isClusterOptions],
  ['epochMs', 'epoch', keep, isClusterOptions],
  ['baseMs', 'base', asDuration, isLatency],
  ['jitterMs', 'jitter', asDuration, isLatency],
  ['noticeMs', 'notice', asDuration, (object) => isValueOf(object, 'spot')],
  ['fromMs', 'since', asDuration, isDiagramOptions],
  ['toMs', 'until', asDuration, isDiagramOptions],
  ['widthPx', 'width', keep, isDiagramOptions],
  ['retryAfterMs', 'retryAfter', asDuration, (object) => hasField(object, 'kind')],
  ['offsetMs', 'offset', asDuration, (object) => isValueOf(object, 'anchor')],
  ['everyMs', 'every', asDuration, isFaultProfile],
  ['untilMs', 'until', asDuration, isFaultProfile],
  ['roundMs', 'round', asDuration, isPeriodicOptions],
  ['heartbeatMs', 'heartbeat', asDuration, isPeriodicOptions],
  ['idleForMs', 'idleFor', keep, isPeriodicOptions],
  ['timeoutMs', 'timeout', asDuration, (object) => hasField(object, 'verdict')],
  ['timeoutMs', 'realTimeout', asDuration, isTestOptions],
  ['gracePeriodSeconds', 'gracePeriod', withUnit('s'), (object) => isArgumentOf(object, /^(delete|evict)$/)],
]

/** A number was seconds in kubectl's methods, and milliseconds in a fault. */
function portGracePeriod(property: Property, editor: Editor): void {
  const value = getValue(property)
  if (ts.isStringLiteralLike(value)) return
  const amount = evaluate(value)
  if (amount === undefined) return editor.report(property, 'a grace period must be text, such as 30s')
  const isSeconds = isArgumentOf(property.parent, /^(delete|drain)$/)
  editor.replace(value, `'${isSeconds ? `${amount}s` : formatElapsedTime(amount)}'`)
}

function portQuantity(property: Property, editor: Editor): void {
  const { parent } = property
  const key = getKey(property)
  const isResources =
    isValueOf(parent, 'capacity') || isValueOf(parent, 'fakeCapacity') || isArgumentOf(parent, /^load$/)
  const isText = key === 'etcdQuota' || (isResources && /^(cpu|memory|ephemeral-storage|hugepages-.*)$/.test(key))
  const value = getValue(property)
  if (isText && evaluate(value) !== undefined)
    editor.replace(value, key === 'cpu' ? withUnit('')(value) : asSize(value))
}

/** `cluster.options` has the names of the options. The options of the actor system keep theirs. */
function portOptionsRead({ expression, name }: ts.PropertyAccessExpression, editor: Editor): void {
  const renaming = RENAMINGS.find(([from, , , applies]) => from === name.text && applies === isClusterOptions)
  if (renaming && /(?<!(system|internals|state)\.)\boptions$/.test(expression.getText()))
    editor.replace(name, renaming[1])
}

function formatExit(exit: ts.Expression, [timeKey, codeKey]: readonly [string, string]): string | undefined {
  const after = findField(exit, 'afterMs')
  const code = findField(exit, 'code')
  if (after === undefined || code === undefined) return undefined
  if (findField(exit, 'oomKilled')?.getText() === 'true')
    return evaluate(code) === 137 ? `oomAfter: ${asDuration(after)}` : undefined
  const time = `${timeKey}: ${asDuration(after)}`
  return evaluate(code) === 0 ? time : `${time}, ${codeKey}: ${code.getText()}`
}

const KEYS_BY_HEALTH: Readonly<Record<string, string>> = {
  failing: 'failsAfter',
  unresponsive: 'hangsAfter',
  'connection-refused': 'refusesAfter',
  healthy: 'recoversAfter',
}

/** Returns keys such as `failsAfter`, if each state occurs once and the times increase. */
function formatHealth(changes: readonly ts.Expression[]): string | undefined {
  const entries = new Map<string, string>()
  let previousMs = -1
  for (const change of changes) {
    const after = findField(change, 'afterMs')
    const key =
      KEYS_BY_HEALTH[
        findField(change, 'is')
          ?.getText()
          .replaceAll(/['"]| as const/g, '') ?? ''
      ]
    if (after === undefined || key === undefined || entries.has(key)) return undefined
    const ms = evaluate(after) ?? Number.NaN
    if (changes.length > 1 && !(ms > previousMs)) return undefined
    previousMs = ms
    entries.set(key, `${key}: ${asDuration(after)}`)
  }
  return [...entries.values()].join(', ') || undefined
}

/** Returns `log`, if the output is one line on stdout at the start. */
function formatLog([entry, ...others]: readonly ts.Expression[]): string | undefined {
  if (entry === undefined || others.length > 0 || hasField(entry, 'stream')) return undefined
  const text = findField(entry, 'text')
  const isLine = text !== undefined && ts.isStringLiteral(text) && /^.+\n$/.test(text.text)
  if (!isLine || findField(entry, 'afterMs')?.getText() !== '0') return undefined
  return `log: ${text.getText().replace(/\\n(.)$/, '$1')}`
}

/** Returns the keys of the annotation that replace a nested field of an entry of `images`, if they can. */
function flatten(property: Property): string | undefined {
  const key = getKey(property)
  const given = getValue(property)
  const value = ts.isAsExpression(given) ? given.expression : given
  if (key === 'exits' && ts.isStringLiteral(value)) return `exitAfter: ${value.getText()}`
  if (key === 'onTerm' && ts.isStringLiteral(value)) return 'ignoresTerm: true'
  if (key === 'exits') return formatExit(value, ['exitAfter', 'exitCode'])
  if (key === 'onTerm') return formatExit(value, ['termAfter', 'termCode'])
  if (!ts.isArrayLiteralExpression(value)) return undefined
  if (key === 'health') return formatHealth(value.elements)
  return key === 'logs' ? formatLog(value.elements) : undefined
}

/** Ports the key of the annotation `orrery.dev/behaviour` wherever it is in a string. */
function portAnnotation(node: ts.Node, editor: Editor): void {
  for (const { index } of node.getText().matchAll(/\brequestCpu(?=:)/g))
    editor.replaceRange(node.getStart() + index, node.getStart() + index + 'requestCpu'.length, 'cpuPerRequest')
}

export const rule: PortingRule = (node, editor) => {
  if (ts.isStringLiteral(node) && node.text === 'if-onTerm') return editor.replace(node, "'if-termAfter'")
  if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) return portAnnotation(node, editor)
  if (ts.isPropertyAccessExpression(node)) return portOptionsRead(node, editor)
  if (!isProperty(node)) return
  const key = getKey(node)
  const flat = flatten(node)
  if (flat !== undefined) return editor.replace(node, flat)
  if (ts.findAncestor(node.parent, (ancestor) => isProperty(ancestor) && flatten(ancestor) !== undefined)) return
  if (key === 'exits' || key === 'onTerm') return editor.report(node, 'write exitAfter, termAfter and their siblings')
  if (key === 'gracePeriod' || key === 'criticalPodsGracePeriod') return portGracePeriod(node, editor)
  portQuantity(node, editor)
  const candidates = RENAMINGS.filter(([from]) => from === key)
  const renaming = candidates.find(([, , , applies]) => applies(node.parent))
  if (renaming !== undefined) return rewrite(editor, node, renaming[1], renaming[2])
  if (candidates.length > 0)
    editor.report(node, `if ${key} is an option, write ${candidates.map(([, to]) => to).join(' or ')}`)
}
