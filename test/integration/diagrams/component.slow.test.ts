import { expect, test } from 'vitest'
import { getComponentMachine } from '#cluster/draw-component'
import { COMPONENTS, findComponent } from '#inspection/components'
import { drawComponent } from '#machines/diagrams'
import { layoutComponentFlow, renderComponentSvg } from '#runtime/diagrams/component'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { findSlideDefects, listShapes } from './slide-geometry.ts'

const readText = (svg: string): string =>
  listShapes(svg)
    .flatMap(({ text }) => text ?? [])
    .join(' ')

test.each(
  Object.entries({
    'API server': /Authenticate.*Authorize.*admission.*Store/,
    etcd: /Follower.*Leader.*log on disk/,
    scheduler: /Filter.*Score.*Bind/,
    kcm: /Workloads deployment-controller.*one for each Deployment.*Storage/,
    ccm: /Nodes.*load balancers for Services/,
    Kubelet: /one for each pod.*Mount volumes.*Create sandbox.*Pull image.*Start container/,
    'kube-proxy': /Write rules.*netfilter/,
    'container-runtime': /^containerd.*Created.*Running.*Exited.*pod-sandbox/,
    crio: /^cri-o.*cri-o one per process/,
    'cri-dockerd': /^docker.*image-pull/,
  }),
)('the picture of %s shows its work', async (name, work) => {
  expect(readText(await drawComponent(name))).toMatch(work)
})

test.each(COMPONENTS)('$name fits on one legible slide, with every purpose', async (component) => {
  const slides = await drawComponent(component.name, { slide: true })
  expect(slides.map(findSlideDefects)).toEqual([[]])
  for (const { purpose } of [component, ...component.parts]) expect(readText(slides.join())).toContain(purpose)
})

test.each(COMPONENTS)('the aliases and regions of $name are its own', (component) => {
  for (const alias of component.aliases) expect(findComponent(alias)).toBe(component)
  const { states } = describeStatechart(getComponentMachine(component.main?.machine ?? component.process))
  expect(states.map(({ path }) => path)).toEqual(expect.arrayContaining(Object.keys(component.regions ?? {})))
})

test.each(['mermaid', 'dot', 'plantuml'] as const)('%s has the flow and the boxes', async (format) => {
  const text = await drawComponent('kubelet', { format })
  for (const part of ['Mount volumes', 'deleted, evicted or finished', 'one for each probe'])
    expect(text).toContain(part)
})

test('a narrow picture keeps to its width, and marks a troubled box', async () => {
  const flow = await layoutComponentFlow(describeStatechart(getComponentMachine('pod-worker')), 560)
  const box = { machine: 'lease', purpose: 'Renews', count: 'one' }
  const boxes = [{ ...box, status: '1 retrying', isTroubled: true }]
  const svg = renderComponentSvg({ title: 'kubelet', purpose: '', main: { ...box, flow }, boxes }, { widthPx: 560 })
  expect(svg).toMatch(/^<svg[^>]* width="560".*class="troubled".*1 retrying/s)
})

test('an unknown name is rejected with the known ones', async () => {
  await expect(drawComponent('pod-worker')).rejects.toThrow('choose from etcd, kube-apiserver')
})
