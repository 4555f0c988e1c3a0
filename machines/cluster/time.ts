export * from '#runtime/options/duration'
