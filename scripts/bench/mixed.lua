-- The mixed load, for wrk with one thread for each connection: only so is it known which request a response belongs to.
-- mixed.py sets the environment:
--   URLS            of the nodes, separated by spaces; connections are spread over them
--   CYCLE           the kinds of requests that each connection repeats, separated by spaces
--   INPUT           INPUT-0, INPUT-1, ... have the lines "login BODY" and "session ACCOUNT ACCESS-TOKEN REFRESH-TOKEN"
--   SIGN_IN, CHECK  the path of sign-ins; the permission that is checked
--   ADMIN           the token that introspects and writes; if empty, each session's own
--   RUN             makes the names of new roles unique
-- wrk cannot copy tables out of its threads, so each writes a journal, INPUT-0.out and so on, which is flushed at exit:
-- "ok KIND MICROSECONDS", "error KIND STATUS", "session ..." as above, "used REFRESH-TOKEN".
-- The last line of the output has the seconds, and the number of requests that got no response.
local ffi = require("ffi")
ffi.cdef("typedef struct { long s, ns; } at_t; int clock_gettime(int, at_t *);")
local at = ffi.new("at_t")
local function now()
  ffi.C.clock_gettime(1, at)
  return tonumber(at.s) + tonumber(at.ns) / 1e9
end

local function words(text)
  local found = {}
  for word in text:gmatch("%S+") do found[#found + 1] = word end
  return found
end

local get = os.getenv
local cycle, sign_in, permission, run = words(get("CYCLE")), get("SIGN_IN"), get("CHECK"), get("RUN")
local admin = get("ADMIN") ~= "" and get("ADMIN") or nil
local logins, sessions, step, kind, sent, journal = {}, {}, 0, nil, 0, nil
-- Globals, so that `done` can read them.
begun, ended = 0, 0

local threads = {}
function setup(thread)
  local urls = words(get("URLS"))
  local host, port = urls[#threads % #urls + 1]:match("//(.+):(%d+)")
  thread.addr = wrk.lookup(host, port)[1]
  thread:set("index", #threads)
  thread:set("authority", host .. ":" .. port)
  threads[#threads + 1] = thread
end

function init()
  for line in io.lines(get("INPUT") .. "-" .. index) do
    local what, rest = line:match("(%S+) (.*)")
    if what == "login" then logins[#logins + 1] = rest else sessions[#sessions + 1] = words(rest) end
  end
  journal = assert(io.open(get("INPUT") .. "-" .. index .. ".out", "w"))
  math.randomseed(tonumber(run, 16) + index)
  -- wrk discards the first request of the first thread.
  if index == 0 then step = -1 end
end

local function format(method, path, token, body)
  return method .. " " .. path .. " HTTP/1.1\r\nHost: " .. authority .. "\r\n" ..
    (token and "authorization: Bearer " .. token .. "\r\n" or "") ..
    (body and "content-type: application/json\r\ncontent-length: " .. #body .. "\r\n\r\n" .. body or "\r\n")
end

local function next_request()
  if kind == "sign-in" then return format("POST", sign_in, nil, logins[math.random(#logins)]) end
  local place = math.random(#sessions)
  local account, access, refresh = unpack(sessions[place])
  local base = "/v1/accounts/" .. account
  if kind == "check" then
    return format("GET", base .. "/check?permission=" .. permission, access)
  elseif kind == "introspection" then
    return format("POST", base .. "/tokens/introspect", admin or access, '{"token":"' .. access .. '"}')
  elseif kind == "write" then
    local role = string.format('{"name":"r-%s-%d-%d","permissions":["p:read"]}', run, index, step)
    return format("POST", base .. "/roles", admin or access, role)
  end
  -- A second use of a refresh token ends its session. So the session returns only with the response.
  sessions[place] = sessions[#sessions]
  sessions[#sessions] = nil
  journal:write("used ", refresh, "\n")
  return format("POST", base .. "/tokens/refresh", nil, '{"refresh_token":"' .. refresh .. '"}')
end

function request()
  kind = #sessions > 0 and cycle[step % #cycle + 1] or "sign-in"
  step = step + 1
  local text = next_request()
  sent = now()
  if begun == 0 then begun = sent end
  return text
end

local function member(body, name)
  local _, last = body:find('"' .. name .. '":"', 1, true)
  return last and body:sub(last + 1, body:find('"', last + 1, true) - 1)
end

local function accept(status, body)
  if kind == "write" then return status == 201 end
  if status ~= 200 then return false end
  if kind == "check" then return body:find('"allowed":true', 1, true) end
  if kind == "introspection" then return body:find('"active":true', 1, true) end
  local account, access, refresh = member(body, "account"), member(body, "access_token"), member(body, "refresh_token")
  if not (account and access and refresh) then return false end
  sessions[#sessions + 1] = { account, access, refresh }
  journal:write("session ", account, " ", access, " ", refresh, "\n")
  return true
end

function response(status, _, body)
  ended = now()
  if accept(status, body or "") then
    journal:write("ok ", kind, " ", math.floor((ended - sent) * 1e6), "\n")
  else
    journal:write("error ", kind, " ", status, "\n")
  end
end

function done(summary)
  local first, last, errors = math.huge, 0, summary.errors
  for _, thread in ipairs(threads) do
    if thread:get("begun") > 0 then first = math.min(first, thread:get("begun")) end
    last = math.max(last, thread:get("ended"))
  end
  io.write(string.format("\nSAW %.6f %d\n", last - first, errors.connect + errors.read + errors.write + errors.timeout))
end
