export * from '#runtime/options/invalid-options-error'
