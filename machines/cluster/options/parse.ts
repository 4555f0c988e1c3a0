export { closedObject } from '#base/schema'
export * from '#runtime/options/parse'
