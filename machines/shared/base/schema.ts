export * from '#runtime/options/schema'
