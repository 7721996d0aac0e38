import { expect } from 'chai';
import { nodeOf, resourceLines } from '../../../../core/daemon/config/cluster-conf/document.js';
import { parseClusterXml } from '../../../../core/daemon/config/cluster-conf/xml.js';
import { Report } from '../../../../core/daemon/config/errors.js';
import { builtInTypes } from '../../../../plugins/rgmanager/configuration/built-in-types.js';
import { readConfiguration } from '../../../../plugins/rgmanager/configuration/read.js';
import { rgmanagerType } from '../../../../plugins/rgmanager/configuration/resource-type.js';
import type { Source } from '../../../../plugins/rgmanager/configuration/source.js';
import type { RmConfiguration, Service } from '../../../../plugins/rgmanager/configuration/types.js';

/** An agent in rgmanager's format that uses every feature of the metadata. */
export const APP_METADATA = `<resource-agent name="app" version="rgmanager 2.0">
  <version>1.2</version>
  <parameters>
    <parameter name="name" primary="1"/>
    <parameter name="port" unique="1"/>
    <parameter name="mode"><content type="string" default="plain"/></parameter>
    <parameter name="weight" reconfig="1"/>
    <parameter name="directory" inherit="mountpoint"/>
    <parameter name="group" inherit="service%name"/>
    <parameter name="password"/>
  </parameters>
  <actions>
    <action name="start" timeout="20"/><action name="stop" timeout="1m"/><action name="reconfig"/>
    <action name="status" interval="10" timeout="5"/><action name="status" depth="10" interval="30s" timeout="8"/>
    <action name="monitor" interval="1"/>
  </actions>
  <special tag="rgmanager"><child type="ip" start="2" stop="1"/><child type="fs" forbid="1"/></special>
</resource-agent>`;

const TYPES = builtInTypes().set('app', rgmanagerType('/agents/app.sh', APP_METADATA));

/** A cluster of n1 to n3. The content of `<rm>` begins in line 1. */
export function sourceOf(content: string, attributes = ''): Source {
  const nodes = [1, 2, 3].map((id) => `<clusternode name="n${id}" nodeid="${id}"/>`).join('');
  const text = `<cluster name="shop"><clusternodes>${nodes}</clusternodes><rm ${attributes}>${content}</rm></cluster>`;
  const cluster = parseClusterXml(text, 'cluster.conf', new Report());
  return { root: nodeOf(cluster), lines: resourceLines(cluster) };
}

export function read(content: string, attributes = ''): RmConfiguration {
  return readConfiguration(sourceOf(content, attributes), TYPES);
}

export function valid(content: string, attributes = ''): RmConfiguration {
  const configuration = read(content, attributes);
  expect(configuration.errors).to.deep.equal([]);
  return configuration;
}

/** `service:s` with these children. */
export function serviceOf(children: string, attributes = ''): Service {
  return valid(`<service name="s" ${attributes}>${children}</service>`).services[0]!;
}

export const app = (name: string, attributes = '', children = ''): string =>
  `<app name="${name}" ${attributes}>${children}</app>`;

export const disk = (name: string, attributes = '', children = '', type = 'fs'): string =>
  `<${type} name="${name}" device="/dev/${name}" mountpoint="/srv/${name}" ${attributes}>${children}</${type}>`;

export const script = (name: string, attributes = ''): string =>
  `<script name="${name}" file="/etc/init.d/${name}" ${attributes}/>`;
