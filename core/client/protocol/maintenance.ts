/** The first `drain` of a connection begins the drain, and each further one waits for news. Closing the connection cancels it. */
export interface MaintenanceRequest {
  readonly kind: 'drain' | 'resume';
  readonly nodeId: number;
  readonly skipsStartCheck?: boolean;
}

export interface MaintenanceReply {
  /** Missing when the request has succeeded. */
  readonly waiting?: string;
  /** The node runs Corosync, so its workloads were not moved. */
  readonly keepsWorkloads?: boolean;
}
