-- The mixed load, for wrk with one thread for each connection: only so is it known which request a response belongs to.
-- mixed.py sets the environment:
--   URLS            of the nodes, separated by spaces; connections are spread over them
--   CYCLE           the kinds of requests that each connection repeats, separated by spaces
--   INPUT           INPUT-0, INPUT-1, ... have the lines "login BODY" and "session ACCOUNT ACCESS-TOKEN REFRESH-TOKEN"
--   SIGN_IN, CHECK  the path of sign-ins; the permission that is checked
--   ADMIN           the token that introspects and writes; if empty, each session's own
--   RUN             makes the names of new roles unique
-- Prints a line of JSON for each connection.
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
local logins, step, kind, sent = {}, 0, nil, 0
-- Globals, so that `done` can read them.
sessions, micros, errors, begun, ended = {}, {}, {}, 0, 0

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
  for _, name in ipairs(cycle) do micros[name] = {} end
  math.randomseed(tonumber(run, 16) + index)
  -- Connections do not all sign in at once. The first begins with a check, as wrk discards its first request.
  step = index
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
  return true
end

function response(status, _, body)
  ended = now()
  if accept(status, body or "") then
    table.insert(micros[kind], math.floor((ended - sent) * 1e6))
  else
    local label = kind .. " " .. status
    errors[label] = (errors[label] or 0) + 1
  end
end

local function joined(items, show)
  local texts = {}
  for key, value in pairs(items) do texts[#texts + 1] = show(key, value) end
  return table.concat(texts, ",")
end

function done(summary)
  for place, thread in ipairs(threads) do
    local failed, all = thread:get("errors"), summary.errors
    if place == 1 then failed["no response"] = all.connect + all.read + all.write + all.timeout end
    io.write(string.format('\nSAW {"begun":%.6f,"ended":%.6f,"micros":{%s},"errors":{%s},"sessions":[%s]}\n',
      thread:get("begun"), thread:get("ended"),
      joined(thread:get("micros"), function(name, times) return '"' .. name .. '":[' .. table.concat(times, ",") .. "]" end),
      joined(failed, function(label, count) return '"' .. label .. '":' .. count end),
      joined(thread:get("sessions"), function(_, session) return '"' .. table.concat(session, " ") .. '"' end)))
  end
end
