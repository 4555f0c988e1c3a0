import { callApi, identity, leadership, repeat } from './election.mjs'

const REPORT = '/api/v1/namespaces/default/configmaps/report'

repeat(1_000, async () => {
  const { term } = leadership
  if (term === undefined) return
  // The term is a fencing token. The resourceVersion makes the check and the write one atomic step.
  const report = await callApi('GET', REPORT)
  if (Number(report.data.term) > term) return
  await callApi('PUT', REPORT, { ...report, data: { writer: identity, term: String(term) } })
})
