local IDENTITY = { "remote-user", "remote-id", "remote-email", "remote-name", "remote-groups" }
local FORWARDED = {
  cookie = true, authorization = true, accept = true, ["sec-fetch-mode"] = true,
  origin = true, ["access-control-request-method"] = true,
  ["x-http-method-override"] = true, ["x-http-method"] = true, ["x-method-override"] = true,
}

core.register_action("conclave", { "http-req" }, function(txn, url)
  local headers = {
    ["x-forwarded-method"] = { txn.sf:method() },
    ["x-forwarded-proto"] = { txn.sf:ssl_fc() == "1" and "https" or "http" },
    ["x-forwarded-host"] = { txn.sf:req_fhdr("host") },
    ["x-forwarded-uri"] = { txn.sf:pathq() },
    ["x-forwarded-for"] = { txn.sf:src() },
  }
  for name, values in pairs(txn.http:req_get_headers()) do
    if FORWARDED[name] or name:find("^remote") then
      headers[name] = { table.concat(values, "; ", 0, #values) }
    end
  end
  local response = core.httpclient():get({ url = url, headers = headers, timeout = 10000 })
  if response.status == 200 then
    for _, name in ipairs(IDENTITY) do
      txn.http:req_set_header(name, response.headers[name][0])
    end
    txn:set_var("txn.conclave_allowed", true)
  elseif response.status >= 300 then
    local reply = txn:reply({ status = response.status, body = response.body })
    for _, name in ipairs({ "location", "set-cookie", "content-type", "cache-control" }) do
      if response.headers[name] then
        reply:add_header(name, response.headers[name][0])
      end
    end
    txn:done(reply)
  end
end, 1)
