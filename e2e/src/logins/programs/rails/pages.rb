class ApplicationController < ActionController::Base; end

class ErrorsController < ApplicationController
  def show
    error = request.env['action_dispatch.exception']
    user = begin
      user_name
    rescue Redis::BaseError
      nil
    end
    render json: { user:, error: error.message }, status: request.path_info[1..].to_i
  end
end

# The routes that are the same for both kinds of login.
class PagesController < ApplicationController
  before_action :wait_at_gate
  before_action -> { head :unauthorized unless user_name }, only: %i[again relogin password impersonate return list end others age confirm]
  after_action -> { response.status = 200 if response.status == 204 }

  def show = render(json: { user: user_name, cart: session[:cart], values: [session[:cart]], message: flash[:notice] })
  def keep = session[:cart] = word
  def first_factor = session[:first_factor] = word
  def end = holdfast_logins.end_device(word)
  def end_all = Holdfast::Logins.end_all_devices(word)
  def confirm = holdfast_logins.confirm
  def age = session['holdfast.user.login'] = session['holdfast.user.login'].map { |*rest, time| [*rest, time - 660] }
  def others = holdfast_logins.end_other_devices

  # Rails would drop a session that it has not loaded.
  def renew
    user_name
    request.session_options[:renew] = true
  end

  def list = render_devices(holdfast_logins.devices)
  def list_of = render_devices(Holdfast::Logins.devices_of(word))

  private

  def render_devices(devices)
    render json: devices.map { |device|
      times = { createdMs: device.created_at.to_i * 1000, lastUsedMs: (device.last_used_at.to_r * 1000).to_i }
      states = { isCurrent: device.current?, isPending: device.pending?, isMachine: device.machine? }
      { **device.to_h.slice(:id, :agent, :address, :addresses, :count), **times, **states, label: device.name }
    }
  end

  def word = params[:word]
  def default_render = head(:ok)

  def wait_at_gate
    return unless params[:gate]

    user_name
    Net::HTTP.get(URI(params[:gate]))
  end
end

class StreamsController < PagesController
  include ActionController::Live

  def show
    start
    response.stream.write('the start')
    response.stream.close
  end
end
