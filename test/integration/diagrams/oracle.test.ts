import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { findWrongPictures } from '#test/support/picture-oracle/rules'
import { STORIES } from '#test/support/picture-oracle/stories'

const booted = createCluster({ nodes: 2, metricsServer: true })

test.each(Object.entries(STORIES))('every picture agrees with the story %s', async (_name, story) => {
  expect(await findWrongPictures(booted.fork(), story)).toEqual([])
})
