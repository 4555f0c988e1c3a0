/** `node:util/types`. */
import { ProgramPromise } from './promise.ts'
import { withStandIns } from './unsupported.ts'

const TAGS = `Date RegExp Map Set WeakMap WeakSet ArrayBuffer SharedArrayBuffer DataView Int8Array Uint8Array
  Uint8ClampedArray Int16Array Uint16Array Int32Array Uint32Array Float32Array Float64Array BigInt64Array BigUint64Array
  GeneratorFunction AsyncFunction`.split(/\s+/)
const BOXES = ['Number', 'String', 'Boolean', 'BigInt', 'Symbol']

const hasTag =
  (...tags: string[]) =>
  (value: unknown): boolean =>
    Object(value) === value && tags.includes(Object.prototype.toString.call(value).slice('[object '.length, -1))

export const types = withStandIns('util.types', {
  ...Object.fromEntries(TAGS.map((tag) => [`is${tag}`, hasTag(tag)])),
  ...Object.fromEntries(BOXES.map((tag) => [`is${tag}Object`, hasTag(tag)])),
  isBoxedPrimitive: hasTag(...BOXES),
  isAnyArrayBuffer: hasTag('ArrayBuffer', 'SharedArrayBuffer'),
  isArgumentsObject: hasTag('Arguments'),
  isGeneratorObject: hasTag('Generator'),
  isNativeError: hasTag('Error'),
  isArrayBufferView: ArrayBuffer.isView,
  isTypedArray: (value: unknown) => ArrayBuffer.isView(value) && !(value instanceof DataView),
  isPromise: (value: unknown) => value instanceof ProgramPromise,
  // JavaScript cannot tell, and libraries ask only to avoid a proxy's traps.
  isProxy: () => false,
})
