export * from '#runtime/options/usage-error'
