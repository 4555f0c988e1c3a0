export * from '#runtime/base/options/schema'
