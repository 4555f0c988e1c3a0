/** Overrides the cel-js functions that behave differently from cel-go, by renaming their calls in the syntax tree. */
import { addCelOverridePrefix, type CelAstNode, getCelChildNodes } from './ast.ts'

/** The overridden functions as `name/arity`. The arity excludes the receiver. */
const OVERRIDDEN_FUNCTIONS: ReadonlySet<string> = new Set(
  (
    'matches/1 indexOf/1 indexOf/2 lastIndexOf/1 lastIndexOf/2 lowerAscii/0 upperAscii/0 split/1 split/2 substring/1 ' +
    'substring/2 trim/0 join/0 join/1 getDayOfYear/0'
  ).split(' '),
)
const isOverridden = (name: string, arity: number): boolean => OVERRIDDEN_FUNCTIONS.has(`${name}/${arity}`)

export function redirectOverriddenCelCalls(node: CelAstNode): void {
  if (node.op === 'rcall') {
    const call = node.args as [name: string, receiver: CelAstNode, args: CelAstNode[]]
    if (isOverridden(call[0], call[2].length)) call[0] = addCelOverridePrefix(call[0])
  }
  for (const part of getCelChildNodes(node)) redirectOverriddenCelCalls(part)
}

/**
 * Prefixes the function name in an override's signature, because cel-js rejects duplicate registrations. Other
 * signatures are unchanged.
 */
export function toCelOverrideSignature(signature: string): string {
  const [, receiverPrefix = '', name = '', args = ''] = /^(.*?)(\w+)\((.*?)\):/.exec(signature) ?? []
  const arity = args === '' ? 0 : args.split(/,(?![^<]*>)/).length
  return isOverridden(name, arity)
    ? `${receiverPrefix}${addCelOverridePrefix(name)}${signature.slice(receiverPrefix.length + name.length)}`
    : signature
}
