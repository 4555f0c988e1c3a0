/** Libraries create sockets and the like that they never use, often while they load. Only a use is refused. */
import { throwUnsupported } from './kernel.ts'

/** What Node does with a handle between its creation and its end, even if the program never uses it. */
const IDLE_METHODS = {
  getAsyncId: () => 0,
  hasRef: () => false,
  ref() {},
  unref() {},
  close(callback?: () => void) {
    if (callback) setImmediate(callback)
  },
}

export const listFunctions = (target: object): string[] =>
  Object.entries(Object.getOwnPropertyDescriptors(target))
    .filter(([, { value }]) => typeof value === 'function')
    .map(([name]) => name)

function listMethods(prototype: object | null): string[] {
  if (prototype === null || prototype === Object.prototype) return []
  return [...listFunctions(prototype), ...listMethods(Object.getPrototypeOf(prototype))]
}

/** Returns a stand-in for an instance of a native class, which holds nothing of the host and refuses its methods. */
export function createUnusedHandle(prototype: object, call: string): object {
  const refuse = (): never => throwUnsupported(call)
  return { ...Object.fromEntries(listMethods(prototype).map((name) => [name, refuse])), ...IDLE_METHODS }
}
