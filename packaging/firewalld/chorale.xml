<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Chorale</short>
  <description>The default ports of the Chorale cluster engine: the ring on up to eight links (UDP), the connections by which nodes notice that a daemon has ended (TCP), several rings (5415 and 5416), satellites (TCP 5420), and "chorale join" (TCP 5421). Open them to the cluster's own network only.</description>
  <port protocol="udp" port="5404-5412"/>
  <port protocol="tcp" port="5405-5412"/>
  <port protocol="udp" port="5415-5416"/>
  <port protocol="tcp" port="5416"/>
  <port protocol="tcp" port="5420"/>
  <port protocol="tcp" port="5421"/>
</service>
