export * from '#actor-model/options/schema'
